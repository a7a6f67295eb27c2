// SPDX-License-Identifier: Apache-2.0
"use strict";

// Reads the lease page as Packaging/dev/lease.h describes it, but without mapping it, which Node cannot do.

const fs = require("node:fs");
const { timeNamespace } = require("./clock.js");

const BOOT_ID = "/proc/sys/kernel/random/boot_id";
// tmpfs and ramfs (linux/magic.h).
const IN_MEMORY = [0x01021994, 0x858458f6];
const MOST_TRIES = 1000;

const bytes = Buffer.alloc(288);
const bytesAgain = Buffer.alloc(bytes.length);
/** @type {string | undefined} */
let knownBootId;

/**
 * @typedef {object} Page
 * @property {string} role
 * @property {string} bootId
 * @property {number} epoch
 * @property {number} decree
 * @property {number} validUntil
 * @property {bigint} statusRevision changes whenever status.json changes in more than its times; 0 if it is unknown
 */

/** This process can never tell when the answers of the page expire. */
class ForeignPage extends Error {}

/**
 * Returns nothing for a page that is half written, or of another boot.
 * @param {number} descriptor
 * @param {string} path
 * @returns {Page | undefined}
 */
function readPage(descriptor, path) {
  if (!readConsistently(descriptor) || bytes.toString("latin1", 0, 8) !== "ELECTLP1") return undefined;
  const page = {
    role: ["unsure", "follower", "leader", "closed"][bytes.readUInt32LE(12)] ?? "unsure",
    bootId: bytes.toString("hex", 16, 32),
    epoch: Number(bytes.readBigUInt64LE(32)),
    decree: Number(bytes.readBigUInt64LE(40)),
    validUntil: Number(bytes.readBigUInt64LE(48)),
    statusRevision: bytes.readBigUInt64LE(280),
  };
  // A page in memory is from this boot, even if /proc hides the boot ID, or shows a container's.
  if (!isOfBoot(page, ownBootId()) && !isInMemory(path)) {
    if (ownBootId()) return undefined;
    throw new ForeignPage("/proc does not show the boot ID, which is needed outside a tmpfs, and before Node 18.15");
  }
  if (!hasOwnClock()) throw new ForeignPage("the time namespace of this process has another clock than that of electd");
  return page;
}

/**
 * Fills `bytes`, and accepts two equal readings with an even sequence. It gives up after some milliseconds,
 * because the daemon may be suspended in the middle of a write.
 * @param {number} descriptor
 */
function readConsistently(descriptor) {
  for (let tries = 0; tries < MOST_TRIES; tries++) {
    for (const buffer of [bytes, bytesAgain]) {
      if (fs.readSync(descriptor, buffer, 0, buffer.length, 0) < buffer.length) return false;
    }
    if (bytes.equals(bytesAgain) && bytes.readUInt32LE(8) % 2 === 0) return true;
  }
  return false;
}

/**
 * Before 18.15, Node cannot tell, and so always needs the boot ID.
 * @param {string} path
 */
function isInMemory(path) {
  return IN_MEMORY.includes(fs.statfsSync?.(path).type);
}

/** Returns an empty string if /proc hides the ID. */
function ownBootId() {
  try {
    if (knownBootId === undefined) knownBootId = fs.readFileSync(BOOT_ID, "latin1");
  } catch (error) {
    if (!["ENOENT", "EACCES", "EPERM"].includes(Object(error).code)) throw error;
    knownBootId = "";
  }
  return knownBootId;
}

/**
 * @param {Page} page
 * @param {string} id
 */
function isOfBoot(page, id) {
  return page.bootId === id.trim().replaceAll("-", "");
}

function hasOwnClock() {
  const { inode, shifts } = timeNamespace();
  const [namespace, shift, shiftNamespace] = [208, 216, 224].map((offset) => bytes.readBigInt64LE(offset));
  return shifts && shiftNamespace === namespace ? shift === shifts.boottime : namespace === inode;
}

module.exports = { ForeignPage, isOfBoot, readPage };
