// SPDX-License-Identifier: Apache-2.0
"use strict";

const { spawn } = require("node:child_process");

let hasKiller = false;

/**
 * Limits the time that an exit may take. Only the first limit counts. Returns false if no shell can be started.
 *
 * `process.exit` waits for libuv's thread pool and for worker threads that are in a native call. No
 * JavaScript runs during that wait, so the signal must come from another process.
 * @param {number} milliseconds
 */
function killLater(milliseconds) {
  const script = `sleep ${(milliseconds / 1000).toFixed(3)}; kill -KILL ${process.pid}`;
  try {
    hasKiller = hasKiller || spawn("/bin/sh", ["-c", script], { stdio: "ignore" }).pid !== undefined;
  } catch {
    // The caller decides what to do without a shell.
  }
  return hasKiller;
}

module.exports = { killLater };
