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
 * The files beside a socket, which every user may read.
 * @typedef {object} Files
 * @property {string} socket
 * @property {number} [owner] the user to whom they must belong
 * @property {boolean} isUsualSocket whether the socket is the one that electd makes beside them
 */

/**
 * Without the check of the owner, anybody could plant files beside a forwarded socket. A missing socket, as during
 * a restart, rules out no owner, because whoever could plant the files could then make the socket too.
 * @param {string} socket
 * @returns {Files}
 */
function filesBeside(socket) {
  const entry = fs.lstatSync(socket, { throwIfNoEntry: false });
  const owner = entry?.isSymbolicLink() ? fs.statSync(socket).uid : entry?.uid;
  return { socket, owner, isUsualSocket: Boolean(entry?.isSocket()) && hasUsualName(socket) };
}

/** @param {string} socket */
function hasUsualName(socket) {
  return basename(socket) === "electd.sock";
}

/**
 * Reads both files, as ../readers.json specifies. `validUntil` is 0 if they give no valid answer, and `isCertain`
 * says whether they are as good as a reply of the daemon.
 *
 * status.json has the details, but it can outlive its daemon, and is refreshed only a few times in a lease.
 * So it names a leader only as long as the lease page confirms that leadership.
 * @param {Files} files
 * @param {boolean} needsTimes otherwise the times in the status may be outdated
 */
function readFiles(files, needsTimes) {
  let began = 0;
  for (;;) {
    const { status, page } = readBoth(files, needsTimes);
    const validUntil = page ? confirmedUntil(status, page) : 0;
    const now = boottime() * 1e6;
    if (now < validUntil) {
      return { status, page, validUntil, isCertain: files.isUsualSocket && page?.decree === status.decree };
    }
    // An answer that has expired during the reading may show only that this process was paused.
    if (!(validUntil > began)) return { status, page, validUntil: 0, isCertain: false };
    began = now;
  }
}

/**
 * Skips status.json if the page shows that only its times have changed, because a view with a leader needs none
 * of them.
 * @param {Files} files
 * @param {boolean} needsTimes
 */
function readBoth(files, needsTimes) {
  const page = needsTimes ? undefined : readBeside(files, "lease", readPage);
  const last = parsedFiles.get(files.socket);
  const isUnchanged = page && last?.revision && last.revision === page.statusRevision;
  if (isUnchanged && last.status.leader && hasAnswerOf(page, last.status) && page.decree === last.status.decree) {
    // systemd deletes the file when electd has failed.
    const path = pathBeside(files.socket, "status.json");
    check(fs.lstatSync(path), path, files);
    return { status: last.status, page };
  }
  // electd writes the page first. In this order, the page is never older than the file.
  return { status: readStatus(files, page?.statusRevision), page: readBeside(files, "lease", readPage) };
}

/**
 * Returns the status if it is certain, and otherwise nothing, so that the caller asks the socket.
 * @param {string} socket
 * @param {{needsTimes?: boolean}} options
 * @returns {Status | undefined}
 */
function currentStatus(socket, { needsTimes = false } = {}) {
  try {
    const { status, isCertain } = readFiles(filesBeside(socket), needsTimes);
    return isCertain ? status : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Like `currentStatus`, but also returns when it expires. The socket may be missing, because a follower keeps the
 * leader through a planned restart of electd.
 * @param {string} socket
 */
function followedStatus(socket) {
  try {
    const files = filesBeside(socket);
    if (files.owner === undefined) files.isUsualSocket = hasUsualName(socket);
    const reading = readFiles(files, false);
    return reading.isCertain ? reading : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Answers from the files after the socket has refused this process. The result names no leader in every case of doubt.
 * It fails if electd has exited. An error has the refusal's code only if waiting cannot help.
 * @param {string} socket
 * @param {NodeJS.ErrnoException} refusal
 * @returns {Status}
 */
function publicStatus(socket, refusal) {
  const { status, page, validUntil } = explained(refusal, () => readFiles(filesBeside(socket), true));
  if (hasExited(status)) {
    const message = `electd is not running here: status.json says '${status.cause}'`;
    throw Object.assign(new Error(message), { code: "ECONNREFUSED" });
  }
  if (!page || !isOfBoot(page, status.boot_id)) return { ...status, leader: null, members_until_boottime_ns: 0 };
  return validUntil ? { ...status, valid_until_boottime_ns: validUntil } : { ...status, leader: null };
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
    if (Object(error).code !== "ENOENT") throw error;
    const page = explained(refusal, () => readBeside(filesBeside(socket), "lease", readPage));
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
 * @param {Files} files
 * @param {bigint} [revision] the one that the lease page had before this call
 * @returns {Status}
 */
function readStatus(files, revision) {
  const bytes = readBeside(files, "status.json", (descriptor, _, size) => {
    const buffer = Buffer.allocUnsafe(Math.min(size, LONGEST_STATUS));
    return buffer.subarray(0, fs.readSync(descriptor, buffer, 0, buffer.length, 0));
  });
  const last = parsedFiles.get(files.socket);
  if (last?.bytes.equals(bytes)) {
    last.revision = revision ?? last.revision;
    return last.status;
  }
  const status = JSON.parse(bytes.toString());
  if (parsedFiles.size > MOST_PARSED_FILES) parsedFiles.clear();
  parsedFiles.set(files.socket, { bytes, status, revision });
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
  if (hasExited(status) || !hasAnswerOf(page, status)) return 0;
  if (!status.leader) return status.refresh_by_boottime_ns ?? 0;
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
 * @param {Files} files
 * @param {string} name
 * @param {(descriptor: number, path: string, size: number) => T} read
 */
function readBeside(files, name, read) {
  const path = pathBeside(files.socket, name);
  const descriptor = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK | fs.constants.O_NOFOLLOW);
  try {
    const entry = fs.fstatSync(descriptor);
    check(entry, path, files);
    return read(descriptor, path, entry.size);
  } finally {
    fs.closeSync(descriptor);
  }
}

/**
 * Waiting may cure either fault. For example, systemd's socket belongs to root for a moment.
 * @param {fs.Stats} entry
 * @param {string} path
 * @param {Files} files
 */
function check(entry, path, { owner }) {
  if (!entry.isFile()) throw new Error(`${path} is not a regular file`);
  if (owner !== undefined && entry.uid !== owner) throw new Error(`${path} belongs to another user than the socket`);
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

module.exports = { currentStatus, followedStatus, pathBeside, publicStatus, publicStatusOrUnsure };
