// SPDX-License-Identifier: Apache-2.0
"use strict";

const fs = require("node:fs");
const os = require("node:os");
const { dirname, join } = require("node:path");
const { performance } = require("node:perf_hooks");
const { isDeepStrictEqual } = require("node:util");
const { Link, RECONNECT_MS, isPermanent, sleep, socketPath } = require("./link.js");
const { log } = require("./log.js");

const REPLY_TIMEOUT_MS = 5000;
const SHORTEST_REFRESH_MS = 20;
const SHORTEST_REPLY_TIME_MS = 100;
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
 * @property {string} boot_id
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
 * lease are not events. electd gets the other half to reply, even if a busy program asks late.
 * @type {typeof import("./index").follow}
 */
const follow = async function* (options = {}) {
  const { signal } = options;
  /** @type {View | undefined} */
  let shown;
  let expiresAt = 0;
  let replyTime = 0;
  let hasFailed = false;
  while (!signal?.aborted) {
    const watch = new Watch(socketPath(options), signal);
    try {
      /** @type {View} */
      let view;
      let askAt = performance.now() + REPLY_TIMEOUT_MS;
      try {
        const status = await (shown?.leader ? watch.status(replyTime, expiresAt) : watch.status(REPLY_TIMEOUT_MS));
        hasFailed = false;
        view = viewOf(status);
        if (view.leader) {
          const span = validity(status, watch.sentBoottime);
          expiresAt = watch.sent + span;
          askAt = watch.sent + Math.max(span / 2, SHORTEST_REFRESH_MS);
          replyTime = Math.max(span / 2, SHORTEST_REPLY_TIME_MS);
          // The reply may have expired while this program was busy. That matters only if it would be yielded.
          const isNew = !isDeepStrictEqual(view, shown);
          if (isNew && expiresAt <= performance.now() && !isRenewed(status, watch.path)) view.leader = null;
        }
      } catch (error) {
        if (signal?.aborted) return;
        if (isPermanent(/** @type {Error} */ (error))) throw error;
        if (!hasFailed) log(`waiting for electd at ${watch.path}: ${Object(error).message}`);
        hasFailed = true;
        view = { leader: null, epoch: shown?.epoch ?? 0, members: shown?.members ?? [] };
      }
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
    // A busy event loop connects much later. The link then writes the call, just after this listener.
    this.sent = 0;
    this.sentBoottime = 0;
    this.link.socket.prependOnceListener("connect", () => {
      this.sent = performance.now();
      this.sentBoottime = os.uptime() * 1000;
    });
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
   * @param {number} timeout in milliseconds, from the moment when the call has been written
   * @param {number} notBefore the earliest time at which to give up
   * @returns {Promise<Status>}
   */
  status(timeout, notBefore = 0) {
    return new Promise((resolve, reject) => {
      this.link.once("reply", ({ status }) => {
        resolve(status);
        this.link.once("reply", this.close);
      });
      this.link.once("down", (error) => {
        reject(error);
        this.close();
      });
      const giveUp = () => {
        const late = Object.assign(new Error(`no reply from electd at ${this.path} in time`), { code: "ETIMEDOUT" });
        reject(this.signal?.aborted ? Object(this.signal).reason : late);
      };
      this.link.socket.once("close", giveUp);
      this.link.socket.once("connect", async () => {
        await this.news(Math.max(timeout, notBefore - performance.now()));
        // Node runs timers before it reads sockets, so let a reply that has already arrived win.
        setImmediate(giveUp);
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

/**
 * Whether status.json shows that this leadership lasts. The read is synchronous, because any other
 * answer could expire again in a busy event loop.
 * @param {Status} status
 * @param {string} socket
 */
function isRenewed(status, socket) {
  try {
    /** @type {Status} */
    const latest = JSON.parse(fs.readFileSync(join(dirname(socket), "status.json"), "utf8"));
    const left = latest.valid_until_boottime_ns / 1e6 - os.uptime() * 1000 - UPTIME_RESOLUTION_MS;
    const isSame =
      latest.boot_id === status.boot_id && latest.epoch === status.epoch && latest.leader === status.leader;
    return isSame && 0 < left && left < status.settings.lease_ms;
  } catch {
    return false;
  }
}

module.exports = { follow, getView };
