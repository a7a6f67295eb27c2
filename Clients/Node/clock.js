// SPDX-License-Identifier: Apache-2.0
"use strict";

const fs = require("node:fs");
const os = require("node:os");

/**
 * A time namespace: its inode and, if they are known, the nanoseconds that it adds to the clocks.
 * @typedef {{inode: bigint, shifts?: {monotonic: bigint, boottime: bigint}}} TimeNamespace
 */

/** @type {TimeNamespace | undefined} */
let ownNamespace;
// The milliseconds for which this machine has been suspended, or slightly more.
let suspended = 0;

/**
 * Returns CLOCK_BOOTTIME, on which electd's answers expire, in milliseconds.
 *
 * Node has that clock only as `os.uptime`, which is rounded down to 10 ms, and with ProcSubset=pid even to
 * whole seconds. The monotonic clock is exact, but stops during a suspend. So the uptime only corrects it.
 */
function boottime() {
  const before = timeAwake();
  const uptime = os.uptime();
  const after = timeAwake();
  const resolution = Number.isInteger(uptime) ? 1 : 0.01;
  const atLeast = uptime * 1000 - after;
  const atMost = Math.max(0, (uptime + resolution) * 1000 - before);
  if (suspended < atLeast || suspended > atMost) suspended = atMost;
  return after + suspended;
}

function timeAwake() {
  const { shifts } = timeNamespace();
  return Number(process.hrtime.bigint() + (shifts ? shifts.boottime - shifts.monotonic : 0n)) / 1e6;
}

function timeNamespace() {
  // The shifts may have been unknown only because this process had run out of descriptors.
  if (!ownNamespace?.shifts) ownNamespace = readTimeNamespace();
  return ownNamespace;
}

/** @returns {TimeNamespace} */
function readTimeNamespace() {
  let inode = 0n;
  try {
    inode = fs.statSync("/proc/self/ns/time", { bigint: true }).ino;
    // The offsets are those of this process's children.
    if (fs.statSync("/proc/self/ns/time_for_children", { bigint: true }).ino !== inode) return { inode };
    const [monotonic, boottime] = fs.readFileSync("/proc/self/timens_offsets", "utf8").split("\n", 2).map(shiftOf);
    return { inode, shifts: { monotonic, boottime } };
  } catch {
    // A kernel without time namespaces shifts no clock.
    return inode ? { inode } : { inode, shifts: { monotonic: 0n, boottime: 0n } };
  }
}

/** @param {string} line */
function shiftOf(line) {
  const [, seconds, nanoseconds] = line.split(/\s+/);
  return BigInt(seconds) * 10n ** 9n + BigInt(nanoseconds);
}

module.exports = { boottime, timeNamespace };
