// SPDX-License-Identifier: Apache-2.0
"use strict";

const { performance } = require("node:perf_hooks");
const { scheduler } = require("node:timers/promises");
const { promisify } = require("node:util");
const { isPermanent } = require("./link.js");

const POLL_MS = 20;
const SHORTEST_REPLY_TIME_MS = 200;
// After this time without a query, a leader may have come and gone unnoticed.
const FORGET_AFTER_MS = 60000;

// Fake timers replace these functions, and the wait would then never end. However, they leave the scheduler's
// prototype alone. A test's mock of a whole module may lack the functions.
const realSleep = Object.getPrototypeOf(scheduler ?? {})?.wait?.bind(scheduler) ?? promisify(setTimeout);
const realNow = performance?.now?.bind(performance) ?? Date.now;

/**
 * Since when this process has found no leader at each socket. If each query waited for its whole time,
 * requests would pile up in a server that has lost the quorum.
 * @type {Map<string, {firstMiss: number, lastMiss: number}>}
 */
const outages = new Map();

/**
 * Asks until there is a leader, or the outage has lasted `wait` milliseconds. The last try gives the result.
 * @param {string} socket
 * @param {number} wait
 * @param {AbortSignal | undefined} signal
 * @param {(replyTime: number) => Promise<import("./files.js").Status>} ask
 */
async function waitForLeader(socket, wait, signal, ask) {
  const end = noteMiss(socket, realNow()) + wait;
  const left = () => Math.max(0, end - realNow());
  while (!signal?.aborted) {
    try {
      const status = await ask(Math.max(left(), SHORTEST_REPLY_TIME_MS));
      if (status.leader || left() === 0) return status;
    } catch (error) {
      if (isPermanent(Object(error)) || left() === 0) throw error;
    }
    noteMiss(socket, realNow());
    // This short sleep ignores the signal, because Node warns if many requests listen to the same one.
    await realSleep(Math.min(POLL_MS, left()));
  }
  throw Object(signal).reason;
}

/**
 * Notes that a query has found no leader, and returns when this outage began.
 * @param {string} socket
 * @param {number} now
 */
function noteMiss(socket, now) {
  for (const [path, { lastMiss }] of outages) if (now - lastMiss >= FORGET_AFTER_MS) outages.delete(path);
  const firstMiss = outages.get(socket)?.firstMiss ?? now;
  outages.set(socket, { firstMiss, lastMiss: now });
  return firstMiss;
}

/** @param {string} socket */
function noteLeader(socket) {
  outages.delete(socket);
}

module.exports = { noteLeader, noteMiss, waitForLeader };
