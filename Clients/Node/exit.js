// SPDX-License-Identifier: Apache-2.0
"use strict";

const { killLater } = require("./kill.js");
const { log } = require("./log.js");

// EX_TEMPFAIL, which `electctl run` also uses for a lost leadership.
const OVERRUN_STATUS = 75;
// The time that another thread gets to write the message before the process kills itself.
const LAST_WRITE_MS = 20;

/**
 * Ends the process with status 75, or with SIGKILL if that takes too long. A native call that hangs
 * blocks the exit, and is a typical reason for an overrun.
 * @param {string} message
 * @param {number} timeout in milliseconds
 */
function exit(message, timeout) {
  const hasKiller = killLater(timeout);
  log(message);
  if (!hasKiller) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Math.min(LAST_WRITE_MS, timeout));
    process.kill(process.pid, "SIGKILL");
  }
  process.exit(OVERRUN_STATUS);
}

module.exports = { exit };
