// SPDX-License-Identifier: Apache-2.0
"use strict";

const os = require("node:os");
const { performance } = require("node:perf_hooks");
const { isDeepStrictEqual } = require("node:util");
const { Link, RECONNECT_MS, isPermanent, sleep, socketPath } = require("./link.js");

const REPLY_TIMEOUT_MS = 5000;
const SHORTEST_REFRESH_MS = 20;
// The time for electd to confirm a leader whose answer has expired while this program was busy.
const LAST_CHECK_MS = 100;
// `os.uptime` is CLOCK_BOOTTIME, on which electd's answers expire, but it is rounded down to this.
const UPTIME_RESOLUTION_MS = 10;

/** @typedef {import("./index").View} View */

/**
 * The fields of electd-status(5) that a view needs.
 * @typedef {object} Status
 * @property {string} self
 * @property {string | null} leader
 * @property {string | null} leader_address
 * @property {Record<string, string>} leader_labels
 * @property {number} epoch
 * @property {number} valid_until_boottime_ns
 * @property {{lease_ms: number}} settings
 * @property {{name: string, addresses: string[], labels: Record<string, string>, up: boolean}[]} members
 */

/** @type {typeof import("./index").getView} */
const getView = async (options = {}) => {
  const watch = new Watch(socketPath(options), options.signal);
  try {
    return viewOf(await watch.status(options.timeout ?? REPLY_TIMEOUT_MS));
  } finally {
    watch.close();
  }
};

/**
 * Each view has its own connection, so that a slow reader never gets one that has waited in the socket.
 * The loop asks again at the next event, or after half of the answer's time, because renewals of the
 * lease are not events.
 * @type {typeof import("./index").follow}
 */
const follow = async function* (options = {}) {
  const { signal } = options;
  /** @type {View | undefined} */
  let shown;
  /** @type {View} */
  let view = { leader: null, epoch: 0, members: [] };
  let expiresAt = 0;
  while (!signal?.aborted) {
    const sent = performance.now();
    const sentBoottime = os.uptime() * 1000;
    const watch = new Watch(socketPath(options), signal);
    try {
      let askAt = Infinity;
      let hasFailed = false;
      try {
        const status = await watch.status(view.leader ? Math.max(expiresAt - sent, LAST_CHECK_MS) : REPLY_TIMEOUT_MS);
        view = viewOf(status);
        if (view.leader) {
          expiresAt = sent + validity(status, sentBoottime);
          askAt = performance.now() + Math.max((expiresAt - performance.now()) / 2, SHORTEST_REFRESH_MS);
        }
      } catch (error) {
        if (signal?.aborted) return;
        if (isPermanent(/** @type {Error} */ (error))) throw error;
        hasFailed = true;
      }
      if (hasFailed || expiresAt <= performance.now()) view = { ...view, leader: null };
      if (!isDeepStrictEqual(view, shown)) {
        shown = view;
        yield JSON.parse(JSON.stringify(view)); // a copy, because the caller may sort its members
      }
      await (hasFailed ? sleep(RECONNECT_MS, signal) : watch.news(askAt - performance.now()));
    } finally {
      watch.close();
    }
  }
};

/** One call of Watch. Its first reply is the status, and whatever comes next shows that this is outdated. */
class Watch {
  /**
   * @param {string} path
   * @param {AbortSignal | undefined} signal
   */
  constructor(path, signal) {
    this.path = path;
    this.signal = signal;
    this.link = new Link(path, "Watch", {}, { more: true });
    this.outdated = new AbortController();
    this.close = () => {
      signal?.removeEventListener("abort", this.close);
      this.link.close();
      this.outdated.abort();
    };
    signal?.addEventListener("abort", this.close);
    if (signal?.aborted) this.close();
  }

  /**
   * @param {number} timeout in milliseconds
   * @returns {Promise<Status>}
   */
  status(timeout) {
    return new Promise((resolve, reject) => {
      this.link.once("reply", ({ status }) => {
        resolve(status);
        this.link.once("reply", this.close);
      });
      this.link.once("down", (error) => {
        reject(error);
        this.close();
      });
      this.news(timeout).then(() => {
        const late = Object.assign(new Error(`no reply from electd at ${this.path} in time`), { code: "ETIMEDOUT" });
        reject(this.signal?.aborted ? Object(this.signal).reason : late);
      });
    });
  }

  /**
   * Waits until the status is outdated, at most for this long.
   * @param {number} milliseconds
   */
  news(milliseconds) {
    return sleep(milliseconds, this.outdated.signal);
  }
}

/**
 * @param {Status} status
 * @returns {View}
 */
function viewOf(status) {
  /** @param {Status["members"][0]} entry */
  const member = ({ name, addresses: [address = ""], labels, up }) => {
    const host = address.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
    return { name, host, labels, up, isLocal: name === status.self };
  };
  const { leader: name, leader_address: address, leader_labels: labels } = status;
  const leader = name ? member({ name, addresses: [address ?? ""], labels, up: true }) : null;
  return { leader, epoch: status.epoch, members: status.members.map(member) };
}

/**
 * Returns the milliseconds for which the answer is valid, counted from the call. A container can have
 * another boot clock than electd. The result is then impossible, and one lease stands in for it.
 * @param {Status} status
 * @param {number} sentBoottime
 */
function validity(status, sentBoottime) {
  const lease = status.settings.lease_ms;
  const span = status.valid_until_boottime_ns / 1e6 - sentBoottime;
  return 0 < span && span < lease ? span - UPTIME_RESOLUTION_MS : lease;
}

module.exports = { follow, getView };
