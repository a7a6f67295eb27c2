// SPDX-License-Identifier: Apache-2.0
"use strict";

const { spawn } = require("node:child_process");

// EX_TEMPFAIL, which `electctl run` also uses for a lost leadership.
const OVERRUN_STATUS = 75;

/**
 * Ends the process with status 75, or with SIGKILL if that takes too long.
 *
 * `process.exit` waits for libuv's thread pool and for worker threads that are in a native call, and
 * such a call is a typical reason for an overrun. No JavaScript runs during that wait, so the signal
 * must come from another process.
 * @param {string} message
 * @param {number} timeout in milliseconds
 */
function exit(message, timeout) {
  const hasKiller = killLater(timeout);
  try {
    console.error(message);
  } finally {
    if (!hasKiller) process.kill(process.pid, "SIGKILL");
    process.exit(OVERRUN_STATUS);
  }
}

/**
 * Returns false if no shell can be started.
 * @param {number} milliseconds
 */
function killLater(milliseconds) {
  const script = `sleep ${(milliseconds / 1000).toFixed(3)}; kill -KILL ${process.pid}`;
  try {
    return spawn("/bin/sh", ["-c", script], { stdio: "ignore" }).pid !== undefined;
  } catch {
    return false;
  }
}

module.exports = { exit };
