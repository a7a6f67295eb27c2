// SPDX-License-Identifier: Apache-2.0
"use strict";

const fs = require("node:fs");
const { performance } = require("node:perf_hooks");
const { LONGEST_TIMER_MS } = require("./link.js");

// The time between two queries while nothing would announce a change.
const POLL_MS = 100;

/**
 * The next replacement of a file. Create it before you read the file, and close it afterwards.
 *
 * It watches the file instead of its directory, where each refresh causes many events.
 */
class Change {
  /** @param {string} path */
  constructor(path) {
    this.hasHappened = false;
    this.wake = () => {};
    const notice = () => {
      // The caller may have abandoned its generator, and so never close this.
      this.close();
      this.hasHappened = true;
      this.wake();
    };
    try {
      // Node takes an inotify instance even for a missing file, and a user has only a few.
      if (!fs.statSync(path, { throwIfNoEntry: false })) return;
      this.watcher = fs.watch(path, { persistent: false }, notice).on("error", notice);
    } catch {
      // The user has no instance left, or the file has just been removed.
    }
  }

  /**
   * Resolves when it is time to read the file again, at the latest at the time `end` of `performance.now`.
   * @param {number} end
   * @param {AbortSignal | undefined} signal
   */
  async sleepUntil(end, signal) {
    if (this.hasHappened || signal?.aborted) return;
    const left = Math.max(0, end - performance.now());
    let timer;
    // An aborted sleep of `timers/promises` would create an error at each change, which is expensive.
    await new Promise((resolve) => {
      this.wake = () => resolve(null);
      timer = setTimeout(this.wake, Math.min(left, this.watcher ? LONGEST_TIMER_MS : POLL_MS));
      signal?.addEventListener("abort", this.wake);
    });
    clearTimeout(timer);
    signal?.removeEventListener("abort", this.wake);
  }

  close() {
    this.watcher?.close();
  }
}

module.exports = { Change, POLL_MS };
