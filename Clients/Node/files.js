// SPDX-License-Identifier: Apache-2.0
"use strict";

// The reads are synchronous, because an answer could otherwise expire in a busy event loop.

const fs = require("node:fs");
const { basename } = require("node:path");
const { boottime } = require("./clock.js");
const { ForeignPage, isOfBoot, readPage } = require("./page.js");

const LONGEST_STATUS = 16 << 20;
const MOST_PARSED_FILES = 16;

/**
 * The last status.json beside each socket. Only its bytes identify it, because inodes are reused.
 * `revision` is the one that the lease page had before the file was read.
 * @type {Map<string, {bytes: Buffer, status: Status, revision?: bigint}>}
 */
const parsedFiles = new Map();

/**
 * The fields of electd-status(5) that the queries need.
 * @typedef {object} Status
 * @property {string} self
 * @property {string} role
 * @property {string} cause
 * @property {string | null} leader
 * @property {string | null} leader_address
 * @property {Record<string, string>} leader_labels
 * @property {number} epoch
 * @property {number} decree
 * @property {string} boot_id
 * @property {number} valid_until_boottime_ns
 * @property {number} [refresh_by_boottime_ns]
 * @property {number} [members_until_boottime_ns]
 * @property {{lease_ms: number}} settings
 * @property {(Entry & {role: import("./index").MemberDetail["role"], drained: boolean})[]} members
 */

/** @typedef {{name: string, addresses: string[], labels: Record<string, string>, up: boolean}} Entry */

/**
 * Returns the status if the files are as good as a reply of the daemon. In every case of doubt it returns
 * nothing, and the caller must ask the socket.
 * @param {string} socket
 * @param {{needsTimes?: boolean}} options without `needsTimes`, the times in the result may be outdated
 * @returns {Status | undefined}
 */
function currentStatus(socket, { needsTimes } = {}) {
  try {
    const entry = fs.lstatSync(socket);
    if (!entry.isSocket() || basename(socket) !== "electd.sock") return undefined;
    // Without the check of the owner, anybody could plant files beside a forwarded socket.
    const page = readBeside(socket, "lease", readPage, entry.uid);
    if (!page) return undefined;
    const unchanged = needsTimes ? undefined : unchangedStatus(socket, entry.uid, page);
    if (unchanged) return unchanged;
    const status = lastStatus(socket, entry.uid, page.statusRevision);
    return confirms(page, status) ? status : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the last status without reading the file, if it names a leader, and the page shows that only its times
 * have changed.
 * @param {string} socket
 * @param {number} owner
 * @param {import("./page.js").Page} page
 */
function unchangedStatus(socket, owner, page) {
  const last = parsedFiles.get(socket);
  if (!last?.status.leader || !last.revision || last.revision !== page.statusRevision) return undefined;
  // systemd deletes the file when electd has failed.
  const entry = fs.lstatSync(pathBeside(socket, "status.json"));
  return entry.isFile() && entry.uid === owner && confirms(page, last.status) ? last.status : undefined;
}

/**
 * @param {import("./page.js").Page} page
 * @param {Status} status
 */
function confirms(page, status) {
  if (!hasAnswerOf(page, status) || page.decree !== status.decree || hasExited(status)) return false;
  const end = status.leader ? page.validUntil : (status.refresh_by_boottime_ns ?? 0);
  return boottime() < end / 1e6;
}

/**
 * Answers from the files that every user may read, after the socket has refused this process. The result
 * names no leader in every case of doubt. An error has the refusal's code only if waiting cannot help.
 *
 * status.json has the details, but it can outlive its daemon, and is refreshed only a few times in a lease.
 * So it names a leader only as long as the lease page confirms that leadership.
 * @param {string} socket
 * @param {NodeJS.ErrnoException} refusal
 * @returns {Status}
 */
function publicStatus(socket, refusal) {
  for (;;) {
    const began = boottime();
    // electd writes the page first. In this order, the page is never older than the file.
    const status = explained(refusal, () => lastStatus(socket));
    if (hasExited(status)) {
      const message = `electd is not running here: status.json says '${status.cause}'`;
      throw Object.assign(new Error(message), { code: "ECONNREFUSED" });
    }
    const page = explained(refusal, () => readBeside(socket, "lease", readPage));
    if (!page || !isOfBoot(page, status.boot_id)) return { ...status, leader: null, members_until_boottime_ns: 0 };
    const validUntil = confirmedUntil(status, page);
    if (boottime() < validUntil / 1e6) return { ...status, valid_until_boottime_ns: validUntil };
    // An answer that has expired during the reading may show only that this process was paused.
    if (validUntil / 1e6 <= began) return { ...status, leader: null };
  }
}

/**
 * Like `publicStatus`, but has no leader and no members after a failure of electd, when systemd has deleted
 * status.json. It is for a single query, because a follower keeps the last members.
 * @param {string} socket
 * @param {NodeJS.ErrnoException} refusal
 * @returns {Status}
 */
function publicStatusOrUnsure(socket, refusal) {
  try {
    return publicStatus(socket, refusal);
  } catch (error) {
    const page = Object(error).code === "ENOENT" && explained(refusal, () => readBeside(socket, "lease", readPage));
    if (!page) throw error;
    return {
      self: "",
      role: "unsure",
      cause: "silent",
      leader: null,
      leader_address: null,
      leader_labels: {},
      epoch: page.epoch,
      decree: page.decree,
      boot_id: "",
      valid_until_boottime_ns: 0,
      settings: { lease_ms: 0 },
      members: [],
    };
  }
}

/**
 * Returns the contents of status.json, however old they are. The result is shared, so do not modify it.
 * @param {string} socket
 * @param {number} [owner]
 * @param {bigint} [revision] the one that the lease page had before this call
 * @returns {Status}
 */
function lastStatus(socket, owner, revision) {
  const bytes = readBeside(socket, "status.json", (descriptor, _, size) => {
    const buffer = Buffer.allocUnsafe(Math.min(size, LONGEST_STATUS));
    return buffer.subarray(0, fs.readSync(descriptor, buffer, 0, buffer.length, 0));
  }, owner);
  const last = parsedFiles.get(socket);
  if (last?.bytes.equals(bytes)) {
    last.revision = revision ?? last.revision;
    return last.status;
  }
  const status = JSON.parse(bytes.toString());
  if (parsedFiles.size > MOST_PARSED_FILES) parsedFiles.clear();
  parsedFiles.set(socket, { bytes, status, revision });
  return status;
}

/** @param {Status} status */
function hasExited(status) {
  return !status.leader && ["stopped", "removed"].includes(status.cause);
}

/**
 * @param {import("./page.js").Page} page
 * @param {Status} status
 */
function hasAnswerOf(page, status) {
  return page.role === status.role && page.epoch === status.epoch && isOfBoot(page, status.boot_id);
}

/**
 * @param {Status} status
 * @param {import("./page.js").Page} page
 */
function confirmedUntil(status, page) {
  if (!hasAnswerOf(page, status)) return 0;
  // Do not extend a file of an earlier decree, or a daemon that cannot replace it would publish old labels forever.
  return page.decree === status.decree ? page.validUntil : Math.min(page.validUntil, status.valid_until_boottime_ns);
}

/**
 * @param {string} socket
 * @param {string} name
 */
function pathBeside(socket, name) {
  return socket.slice(0, socket.lastIndexOf("/") + 1) + name;
}

/**
 * Opens a file without trusting the user electd, who can replace it with a FIFO or a link to any file.
 * @template T
 * @param {string} socket
 * @param {string} name
 * @param {(descriptor: number, path: string, size: number) => T} read
 * @param {number} [owner] the user to whom the file must belong
 */
function readBeside(socket, name, read, owner) {
  const path = pathBeside(socket, name);
  const descriptor = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK | fs.constants.O_NOFOLLOW);
  try {
    const { uid, size } = fs.fstatSync(descriptor);
    if (owner !== undefined && uid !== owner) throw new Error(`${path} belongs to another user than the socket`);
    return read(descriptor, path, size);
  } finally {
    fs.closeSync(descriptor);
  }
}

/**
 * Adds the socket's refusal to a failure of `read`, because access to either would be enough.
 * @template T
 * @param {NodeJS.ErrnoException} refusal
 * @param {() => T} read
 */
function explained(refusal, read) {
  try {
    return read();
  } catch (error) {
    const message = `cannot use the status files (${Object(error).message}), nor the socket: ${refusal.message}`;
    throw Object.assign(new Error(message), error instanceof ForeignPage ? refusal : error);
  }
}

module.exports = { currentStatus, lastStatus, publicStatus, publicStatusOrUnsure };
