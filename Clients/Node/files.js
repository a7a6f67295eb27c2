// SPDX-License-Identifier: Apache-2.0
"use strict";

// The reads are synchronous, because an answer could otherwise expire in a busy event loop.

const fs = require("node:fs");
const { dirname, join } = require("node:path");
const { boottime } = require("./clock.js");
const { ForeignPage, isOfBoot, readPage } = require("./page.js");

const LONGEST_STATUS = 16 << 20;

/**
 * The fields of electd-status(5) that a view needs.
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
 * @property {{lease_ms: number}} settings
 * @property {{name: string, addresses: string[], labels: Record<string, string>, up: boolean}[]} members
 */

/**
 * Answers from the files that every user may read, after the socket has refused this process. The result
 * names no leader in every case of doubt. An error has the refusal's code only if waiting cannot help.
 *
 * status.json has the details, but it outlives its daemon, and is refreshed only a few times in a lease.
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
    if (!status.leader && ["stopped", "removed"].includes(status.cause)) {
      const message = `electd is not running here: status.json says '${status.cause}'`;
      throw Object.assign(new Error(message), { code: "ECONNREFUSED" });
    }
    const page = explained(refusal, () => readBeside(socket, "lease", readPage));
    const validUntil = page ? confirmedUntil(status, page) : 0;
    if (boottime() < validUntil / 1e6) return { ...status, valid_until_boottime_ns: validUntil };
    // An answer that has expired during the reading may show only that this process was paused.
    if (validUntil / 1e6 <= began) return { ...status, leader: null };
  }
}

/**
 * Returns the contents of status.json, however old they are.
 * @param {string} socket
 * @returns {Status}
 */
function lastStatus(socket) {
  return readBeside(socket, "status.json", (descriptor) => {
    const bytes = Buffer.allocUnsafe(Math.min(fs.fstatSync(descriptor).size, LONGEST_STATUS));
    return JSON.parse(bytes.toString("utf8", 0, fs.readSync(descriptor, bytes, 0, bytes.length, 0)));
  });
}

/**
 * @param {Status} status
 * @param {import("./page.js").Page} page
 */
function confirmedUntil(status, page) {
  if (page.role !== status.role || page.epoch !== status.epoch || !isOfBoot(page, status.boot_id)) return 0;
  // Do not extend a file of an earlier decree, or a daemon that cannot replace it would publish old labels forever.
  return page.decree === status.decree ? page.validUntil : Math.min(page.validUntil, status.valid_until_boottime_ns);
}

/**
 * Opens a file without trusting the user electd, who can replace it with a FIFO or a link to any file.
 * @template T
 * @param {string} socket
 * @param {string} name
 * @param {(descriptor: number, path: string) => T} read
 */
function readBeside(socket, name, read) {
  const path = join(dirname(socket), name);
  const descriptor = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK | fs.constants.O_NOFOLLOW);
  try {
    return read(descriptor, path);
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

module.exports = { lastStatus, publicStatus };
