// SPDX-License-Identifier: Apache-2.0
"use strict";

const fs = require("node:fs");
const timers = require("node:timers/promises");
const { promisify } = require("node:util");
const { isMainThread } = require("node:worker_threads");
const { killLater } = require("./kill.js");

const RETRY_MS = 100;
// How long the program's own exit waits for a log that blocks.
const LONGEST_FLUSH_MS = 1000;

const write = promisify(fs.write);
/** @type {Buffer[]} */
const backlog = [];
let isWriting = false;
/**
 * The calls of `lead` that are under way.
 * @type {Set<object>}
 */
const activeCalls = new Set();

/**
 * Writes a line to standard error in the background. `console` would block the event loop, and with it
 * all deadlines, on a stopped terminal, a hung disk, or a full pipe that a child has inherited.
 * @param {string} message
 */
function log(message) {
  backlog.push(Buffer.from(`electd: ${message}\n`));
  if (!isWriting) writeBacklog();
}

/** Makes one write at a time, so that a blocked log takes only one thread of libuv's pool. */
async function writeBacklog() {
  isWriting = true;
  process.on("exit", flush);
  while (backlog.length > 0) {
    const text = Buffer.concat(backlog.splice(0));
    try {
      const { bytesWritten } = await write(descriptor(), text);
      if (bytesWritten < text.length) backlog.unshift(text.subarray(bytesWritten));
    } catch (error) {
      if (Object(error).code !== "EAGAIN") continue;
      backlog.unshift(text);
      await timers.setTimeout(RETRY_MS, null, { ref: false });
    }
  }
  process.off("exit", flush);
  isWriting = false;
}

/** An exit waits for a blocked write, and electd would meanwhile count on a program that is still in `lead`. */
function flush() {
  if (isMainThread && activeCalls.size > 0) killLater(LONGEST_FLUSH_MS);
  try {
    fs.writeSync(descriptor(), Buffer.concat(backlog.splice(0)));
  } catch {
    // There is no other place for the messages.
  }
}

/** The first use of `process.stderr` makes a pipe non-blocking. In a worker thread it has no descriptor. */
function descriptor() {
  return process.stderr.fd ?? 2;
}

module.exports = { activeCalls, log };
