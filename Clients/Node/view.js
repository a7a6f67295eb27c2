// SPDX-License-Identifier: Apache-2.0
"use strict";

const { performance } = require("node:perf_hooks");
const timers = require("node:timers/promises");
const { inspect, isDeepStrictEqual } = require("node:util");
const { boottime } = require("./clock.js");
const { currentStatus, lastStatus, publicStatusOrUnsure, readPublicFiles } = require("./files.js");
const { Link, RECONNECT_MS, isForbidden, isPermanent, sleep, socketPath } = require("./link.js");
const { log } = require("./log.js");
const { noteLeader, waitForLeader } = require("./wait.js");

const REPLY_TIMEOUT_MS = 5000;
const SHORTEST_REFRESH_MS = 20;
const SHORTEST_REPLY_TIME_MS = 100;
const POLL_MS = 100;
// Trying a forbidden socket at each poll would more than double the processor time of an idle follower.
const FORBIDDEN_RETRY_MS = 5000;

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
  const watch = new Watch(socketPath(options), options.signal);
  try {
    return await watch.status(options.timeout ?? REPLY_TIMEOUT_MS);
  } catch (error) {
    if (!isForbidden(Object(error))) throw error;
    return publicStatusOrUnsure(watch.path, Object(error));
  } finally {
    watch.close();
  }
}

/** @type {typeof import("./index").follow} */
const follow = async function* (options = {}) {
  const { signal } = options;
  const follower = new Follower(socketPath(options), signal);
  /** @type {View | undefined} */
  let shown;
  let hasFailed = false;
  while (!signal?.aborted) {
    try {
      /** @type {View} */
      let view;
      try {
        view = await follower.view(shown);
        hasFailed = false;
      } catch (error) {
        if (signal?.aborted) return;
        if (isPermanent(/** @type {Error} */ (error))) {
          // A program that keeps the last view must not keep its leader forever.
          if (shown?.leader) yield { ...shown, leader: null };
          throw error;
        }
        if (!hasFailed) log(`waiting for electd at ${follower.path}: ${Object(error).message}`);
        hasFailed = true;
        view = { leader: null, epoch: shown?.epoch ?? 0, members: shown?.members ?? [] };
      }
      const isNew = !isDeepStrictEqual(view, shown);
      // Keep the new object even if it equals the old one, because the next poll usually returns the same object,
      // and comparing an object with itself is much cheaper.
      shown = view;
      if (isNew) yield JSON.parse(JSON.stringify(view)); // a copy, because the caller may sort its members
      await (hasFailed ? sleep(RECONNECT_MS, signal) : follower.news());
    } finally {
      follower.disconnect();
    }
  }
};

/**
 * Each view has its own connection, so that a slow reader never gets one that has waited in the socket.
 * The follower asks again at the next event, or after half of the answer's time, because renewals of the
 * lease are not events. electd gets the other half to reply, even if a busy program asks late.
 *
 * Once the socket was forbidden, the follower polls the public files until it gets a reply. They also bridge
 * a planned restart, during which the socket may be missing.
 */
class Follower {
  /**
   * @param {string} path
   * @param {AbortSignal | undefined} signal
   */
  constructor(path, signal) {
    this.path = path;
    this.signal = signal;
    /** @type {Watch | undefined} */
    this.watch = undefined;
    /** @type {Error | undefined} */
    this.refusal = undefined;
    /** @type {{status: Status, view: View} | undefined} */
    this.lastFile = undefined;
    this.connectAt = 0;
    this.askAt = 0;
    this.expiresAt = 0;
    this.replyTime = SHORTEST_REPLY_TIME_MS;
  }

  /** @param {View | undefined} shown */
  async view(shown) {
    if (this.refusal && performance.now() < this.connectAt) return this.read(this.refusal);
    try {
      return await this.ask(shown);
    } catch (error) {
      if (isForbidden(Object(error))) this.refusal = Object(error);
      if (!this.refusal || this.signal?.aborted) throw error;
      this.disconnect();
      this.connectAt = performance.now() + FORBIDDEN_RETRY_MS;
      return this.read(this.refusal);
    }
  }

  /** Waits until it is time to get the next view. */
  news() {
    const left = this.askAt - performance.now();
    return this.watch ? this.watch.news(left) : sleep(left, this.signal);
  }

  disconnect() {
    this.watch?.close();
    this.watch = undefined;
  }

  /** @param {View | undefined} shown */
  async ask(shown) {
    const watch = new Watch(this.path, this.signal);
    this.watch = watch;
    this.askAt = performance.now() + REPLY_TIMEOUT_MS;
    const reply = shown?.leader ? watch.status(this.replyTime, this.expiresAt) : watch.status(REPLY_TIMEOUT_MS);
    const status = await reply;
    this.refusal = undefined;
    const view = viewOf(status);
    if (!view.leader) return view;
    const span = validity(status, watch.sentBoottime);
    this.expiresAt = watch.sent + span;
    this.askAt = watch.sent + Math.max(span / 2, SHORTEST_REFRESH_MS);
    this.replyTime = Math.max(span / 2, SHORTEST_REPLY_TIME_MS);
    // The reply may have expired while this program was busy. That matters only if it would be yielded.
    const isNew = !isDeepStrictEqual(view, shown);
    if (isNew && this.expiresAt <= performance.now() && !isRenewed(status, this.path)) view.leader = null;
    return view;
  }

  /** @param {Error} refusal */
  read(refusal) {
    const { status, validUntil } = readPublicFiles(this.path, refusal, { needsTimes: false });
    if (this.lastFile?.status !== status) this.lastFile = { status, view: viewOf(status) };
    const view = validUntil ? this.lastFile.view : { ...this.lastFile.view, leader: null };
    const now = performance.now();
    this.expiresAt = now + (view.leader ? validUntil / 1e6 - boottime() : POLL_MS);
    this.askAt = Math.min(this.expiresAt, now + POLL_MS);
    return view;
  }
}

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
      this.sentBoottime = boottime();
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

/**
 * Whether status.json shows that this leadership lasts. The read is synchronous, because any other
 * answer could expire again in a busy event loop.
 * @param {Status} status
 * @param {string} socket
 */
function isRenewed(status, socket) {
  try {
    const latest = lastStatus(socket);
    const left = latest.valid_until_boottime_ns / 1e6 - boottime();
    const isSame =
      latest.boot_id === status.boot_id && latest.epoch === status.epoch && latest.leader === status.leader;
    return isSame && 0 < left && left < status.settings.lease_ms;
  } catch {
    return false;
  }
}

module.exports = { follow, getMembers, getView };
