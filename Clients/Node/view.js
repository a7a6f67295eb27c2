// SPDX-License-Identifier: Apache-2.0
"use strict";

const { performance } = require("node:perf_hooks");
const timers = require("node:timers/promises");
const { inspect, isDeepStrictEqual } = require("node:util");
const { Change, POLL_MS } = require("./changes.js");
const { boottime } = require("./clock.js");
const { currentStatus, followedStatus, pathBeside, publicStatus, publicStatusOrUnsure } = require("./files.js");
const { Link, isForbidden, isPermanent, sleep, socketPath } = require("./link.js");
const { log } = require("./log.js");
const { noteLeader, waitForLeader } = require("./wait.js");

const REPLY_TIMEOUT_MS = 5000;

/** @typedef {import("./index").View} View */
/** @typedef {import("./files.js").Status} Status */

/** A loop over a query must not starve the event loop, which may be about to abort the signal. */
function yieldToEventLoop() {
  // The fake timers of an application's tests replace setImmediate, but not `yield`.
  // However, their mock of the whole module may lack either.
  return timers.scheduler?.yield?.() ?? timers.setImmediate?.();
}

/** @type {typeof import("./index").getView} */
const getView = async (options = {}) => {
  await yieldToEventLoop();
  if (options.signal?.aborted) throw Object(options.signal).reason;
  const { signal, wait = 0 } = options;
  const socket = socketPath(options);
  let status = currentStatus(socket);
  if (wait > 0 && !status?.leader) {
    status = await waitForLeader(socket, Number(wait), signal, async (replyTime) => {
      const timeout = Math.min(options.timeout ?? REPLY_TIMEOUT_MS, replyTime);
      return currentStatus(socket) ?? askForStatus({ socket, signal, timeout });
    });
  }
  const view = lazyViewOf(status ?? (await askForStatus(options)));
  if (view.leader) noteLeader(socket);
  return view;
};

/** @type {typeof import("./index").getMembers} */
const getMembers = async (options = {}) => {
  await yieldToEventLoop();
  if (options.signal?.aborted) throw Object(options.signal).reason;
  const status = currentStatus(socketPath(options), { needsTimes: true });
  if (status) {
    // Under a leader, electd may have renewed the list since it wrote the file.
    const list = membersOf(status);
    if (list.isCurrent || !status.leader) return list;
  }
  return membersOf(await askForStatus(options));
};

/**
 * Asks the socket, or reads the status files if the socket is forbidden.
 * @param {import("./index").ViewOptions & {timeout?: number}} options
 */
async function askForStatus(options) {
  const path = socketPath(options);
  try {
    return (await callGetStatus(path, options.signal, options.timeout ?? REPLY_TIMEOUT_MS)).status;
  } catch (error) {
    if (!isForbidden(Object(error))) throw error;
    return publicStatusOrUnsure(path, Object(error));
  }
}

/**
 * Returns the status, and the time of the call on both clocks.
 * @param {string} path
 * @param {AbortSignal | undefined} signal
 * @param {number} timeout in milliseconds, from the moment when the call has been written
 * @param {number} notBefore the earliest time at which to give up
 * @returns {Promise<{status: Status, sent: number, sentBoottime: number}>}
 */
async function callGetStatus(path, signal, timeout, notBefore = 0) {
  const link = new Link(path, "GetStatus");
  const ended = new AbortController();
  const close = () => link.close();
  signal?.addEventListener("abort", close);
  if (signal?.aborted) close();
  try {
    return await new Promise((resolve, reject) => {
      const giveUp = () => {
        const late = Object.assign(new Error(`no reply from electd at ${path} in time`), { code: "ETIMEDOUT" });
        reject(signal?.aborted ? Object(signal).reason : late);
      };
      link.once("down", reject);
      link.socket.once("close", giveUp);
      // A busy event loop connects much later. The link writes the call just after this event.
      link.once("up", async () => {
        const sentBoottime = boottime();
        link.once("reply", ({ status }, sent) => resolve({ status, sent, sentBoottime }));
        await sleep(Math.max(timeout, notBefore - performance.now()), ended.signal);
        // Node runs timers before it reads sockets, so let a reply that has already arrived win.
        setImmediate(giveUp);
      });
    });
  } finally {
    signal?.removeEventListener("abort", close);
    close();
    ended.abort();
  }
}

/** @type {typeof import("./index").follow} */
const follow = async function* (options = {}) {
  const { signal } = options;
  const path = socketPath(options);
  const follower = new Follower(path, signal);
  /** @type {View | undefined} */
  let shown;
  let isWaiting = false;
  while (!signal?.aborted) {
    const change = new Change(pathBeside(path, "status.json"));
    try {
      /** @type {View} */
      let view;
      try {
        view = follower.read() ?? (await follower.ask(shown));
        isWaiting = false;
      } catch (error) {
        if (signal?.aborted) return;
        if (isPermanent(/** @type {Error} */ (error))) {
          // A program that keeps the last view must not keep its leader forever.
          if (shown?.leader) yield { ...shown, leader: null };
          throw error;
        }
        // The expiry of a leader may have left electd no time to reply, so only the next failure counts.
        if (!isWaiting && !shown?.leader) {
          log(`waiting for electd at ${path}: ${Object(error).message}`);
          isWaiting = true;
        }
        view = { leader: null, epoch: shown?.epoch ?? 0, members: shown?.members ?? [] };
        follower.askAt = performance.now() + POLL_MS;
      }
      const isNew = !isDeepStrictEqual(view, shown);
      // Keep the new object even if it equals the old one, because the next reading usually returns the same object,
      // and comparing an object with itself is much cheaper.
      shown = view;
      if (isNew) yield JSON.parse(JSON.stringify(view)); // a copy, because the caller may sort its members
      await change.sleepUntil(follower.askAt, signal);
    } finally {
      change.close();
    }
  }
};

/**
 * Repeats the query for a view when electd replaces status.json, and when the answer expires.
 * It polls while the files are not certain, as in a program that has only the socket.
 */
class Follower {
  /**
   * @param {string} path
   * @param {AbortSignal | undefined} signal
   */
  constructor(path, signal) {
    this.path = path;
    this.signal = signal;
    /** @type {{status: Status, view: View} | undefined} */
    this.lastFile = undefined;
    this.askAt = 0;
    this.expiresAt = 0;
    // The time between a punctual poll and the expiry. electd gets it for its reply even if a busy program is late.
    this.replyTime = 0;
  }

  /** Returns nothing if the files are not certain. */
  read() {
    const reading = followedStatus(this.path);
    if (!reading) return undefined;
    const { status, validUntil } = reading;
    if (this.lastFile?.status !== status) this.lastFile = { status, view: viewOf(status) };
    this.expiresAt = performance.now() + validUntil / 1e6 - boottime();
    this.askAt = this.expiresAt;
    this.replyTime = 0;
    return this.lastFile.view;
  }

  /** @param {View | undefined} shown */
  async ask(shown) {
    const reply = shown?.leader
      ? callGetStatus(this.path, this.signal, this.replyTime, this.expiresAt)
      : callGetStatus(this.path, this.signal, REPLY_TIMEOUT_MS);
    const { status, sent, sentBoottime } = await reply.catch((error) => {
      if (!isForbidden(error)) throw error;
      return { sent: performance.now(), sentBoottime: boottime(), status: publicStatus(this.path, error) };
    });
    const view = viewOf(status);
    this.askAt = sent + POLL_MS;
    if (!view.leader) return view;
    const span = validity(status, sentBoottime);
    this.expiresAt = sent + span;
    this.askAt = sent + Math.min(span / 2, POLL_MS);
    this.replyTime = this.expiresAt - this.askAt;
    // The reply may have expired while this program was busy. That matters only if it would be yielded.
    if (this.expiresAt <= performance.now() && !isDeepStrictEqual(view, shown)) view.leader = null;
    return view;
  }
}

/**
 * @param {Status} status
 * @returns {View}
 */
function viewOf(status) {
  return { ...lazyViewOf(status) };
}

/**
 * Copies the members only when they are used, because most callers read only the leader.
 * @param {Status} status
 * @returns {View}
 */
function lazyViewOf(status) {
  /** @param {import("./files.js").Entry} entry */
  const member = ({ name, addresses: [address = ""], labels, up }) => {
    const host = address.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
    return { name, host, labels: { ...labels }, up, isLocal: name === status.self };
  };
  const { leader: name, leader_address: address, leader_labels: labels } = status;
  /** @type {View["members"] | undefined} */
  let members;
  const view = {
    leader: name ? member({ name, addresses: [address ?? ""], labels, up: true }) : null,
    epoch: status.epoch,
    get members() {
      members = members ?? status.members.map(member);
      return members;
    },
    set members(value) {
      members = value;
    },
  };
  // Otherwise a log would show the getter instead of the members.
  return Object.defineProperty(view, inspect.custom, { value: () => ({ ...view }) });
}

/**
 * @param {Status} status
 * @returns {import("./index").MemberList}
 */
function membersOf(status) {
  const members = viewOf(status).members.map((member, index) => {
    const { role, drained } = status.members[index];
    return Object.assign(member, { role, drained });
  });
  const left = (status.members_until_boottime_ns ?? 0) / 1e6 - boottime();
  // On another clock than electd's, an expired list can seem to last longer than a lease.
  const isPlausible = Boolean(status.leader) || left <= status.settings?.lease_ms;
  return { decree: status.decree, isCurrent: left > 0 && isPlausible, members };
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
  return 0 < span && span < lease ? span : lease;
}

module.exports = { follow, getMembers, getView };
