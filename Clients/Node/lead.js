// SPDX-License-Identifier: Apache-2.0
"use strict";

const { performance } = require("node:perf_hooks");
const { Link, isPermanent } = require("./link.js");

// The time for electd to confirm a renewal before the work counts as overrun. It matters after the
// event loop was blocked, when all deadlines have passed although the lease is fine.
const LAST_CHECK_MS = 50;
// The most time that the process gets to exit before a hand-over stops waiting for it.
const LONGEST_EXIT_MS = 250;
// The time that the work gets to stop while this host keeps the leadership, as after a restart of
// electd. No other host takes over meanwhile, so the job is down.
const LONGEST_STOP_MS = 30000;
// EX_TEMPFAIL, which `electctl run` also uses for a lost leadership.
const OVERRUN_STATUS = 75;

const TOO_SLOW = "did not stop before the end of the leadership; exiting so that it cannot run on two hosts";
const STUCK = "did not stop within 30 s; exiting so that the job does not stay down";

/**
 * A reply to KeepHold. Its durations count from `sent`, so they are right however late it is read.
 * @typedef {object} Grant
 * @property {"held" | "let_go" | "lost"} state
 * @property {number} epoch
 * @property {number} work_for_ms
 * @property {number} end_within_ms
 * @property {number} sent
 */

/** @typedef {(epoch: number, reason: string) => void} OverrunHandler */

/** @type {typeof import("./index").lead} */
const lead = async (program, work, options = {}) => {
  if (!program || typeof program !== "string" || typeof work !== "function") {
    throw new TypeError("lead needs the program's name, as in Program= of electd.conf, and a function");
  }
  const { signal = new AbortController().signal, onOverrun } = options;
  /** @type {OverrunHandler} */
  const handleOverrun = (epoch, reason) => (onOverrun ? onOverrun(epoch) : exit(program, reason));
  const path = options.socket || process.env.ELECTD_SOCKET || "/run/electd/electd.sock";
  const presence = reportReadiness(path, program);
  try {
    while (!signal.aborted) {
      const hold = new Link(path, "KeepHold");
      hold.on("reply", () => hold.call());
      try {
        const grant = await waitToLead(hold, signal);
        if (!grant || signal.aborted) continue;
        const outcome = await supervise(work, hold, grant, signal, handleOverrun);
        if (outcome) return outcome.value;
      } finally {
        hold.close();
      }
    }
    return undefined;
  } finally {
    presence.close();
  }
};

/**
 * Keeps the program ready until the link is closed.
 * @param {string} path
 * @param {string} program
 */
function reportReadiness(path, program) {
  const link = new Link(path, "SetReady", { name: program, ready: true });
  let isWaiting = false;
  let hasWarned = false;
  link.on("reply", ({ counts }) => {
    isWaiting = false;
    if (counts || hasWarned) return;
    hasWarned = true;
    console.warn(
      `electd: electd.conf does not list the program '${program}', so no other host takes over ` +
        `if it fails; add Program=${program} to [Ready] on each host`,
    );
  });
  link.on("down", (error) => {
    if (!isWaiting) console.warn(`electd: waiting for electd at ${path}: ${error.message}`);
    isWaiting = true;
  });
  return link;
}

/**
 * Resolves with a grant under which the work may start, or with nothing if the hold must be closed.
 * @param {Link} hold
 * @param {AbortSignal} signal
 * @returns {Promise<Grant | undefined>}
 */
async function waitToLead(hold, signal) {
  let cancel = () => {};
  try {
    return await new Promise((resolve, reject) => {
      cancel = () => resolve(undefined);
      signal.addEventListener("abort", cancel);
      hold.on("down", (error) => isPermanent(error) && reject(error));
      hold.on("reply", (reply, sent) => {
        if (reply.state !== "held") cancel();
        else if (performance.now() < sent + reply.work_for_ms) resolve({ ...reply, sent });
      });
    });
  } finally {
    signal.removeEventListener("abort", cancel);
  }
}

/**
 * Runs the work once. Resolves with its value if it has returned without being asked to.
 * @template T
 * @param {import("./index").Work<T>} work
 * @param {Link} hold
 * @param {Grant} first
 * @param {AbortSignal} signal
 * @param {OverrunHandler} onOverrun
 * @returns {Promise<{value: T} | undefined>}
 */
async function supervise(work, hold, first, signal, onOverrun) {
  const controller = new AbortController();
  const stop = () => controller.abort();
  const deadlines = new Deadlines(first, stop, (reason) => onOverrun(first.epoch, reason));
  // A caller that aborts decides how long to wait.
  const giveUp = () => signal.aborted || deadlines.overrun(STUCK);
  /** @type {NodeJS.Timeout | undefined} */
  let giveUpTimer;
  // After an error, the last deadline stands until electd confirms the same epoch.
  hold.on("down", stop);
  hold.on("reply", (reply, sent) => {
    if (reply.epoch === first.epoch) deadlines.follow({ ...reply, sent });
    if (reply.state !== "held" || reply.epoch !== first.epoch) stop();
    // A hand-over has its own limit.
    if (controller.signal.aborted && reply.state !== "let_go") {
      giveUpTimer = giveUpTimer ?? setTimeout(giveUp, LONGEST_STOP_MS);
    } else {
      clearTimeout(giveUpTimer);
      giveUpTimer = undefined;
    }
  });
  signal.addEventListener("abort", stop);
  try {
    const value = await work(first.epoch, controller.signal);
    return controller.signal.aborted ? undefined : { value };
  } catch (error) {
    if (controller.signal.aborted && Object(error).name === "AbortError") return undefined;
    throw error;
  } finally {
    signal.removeEventListener("abort", stop);
    deadlines.clear();
    clearTimeout(giveUpTimer);
    stop(); // for anything that the work has left running with its signal
  }
}

/** The timers that ask the work to stop, and that notice if it has not ended in time. */
class Deadlines {
  /**
   * @param {Grant} first
   * @param {() => void} onStop
   * @param {(reason: string) => void} onOverrun
   */
  constructor(first, onStop, onOverrun) {
    this.onStop = onStop;
    this.onOverrun = onOverrun;
    this.hasOverrun = false;
    this.exitMargin = Math.min((first.end_within_ms - first.work_for_ms) / 2, LONGEST_EXIT_MS);
    /** @type {NodeJS.Timeout[]} */
    this.timers = [];
    this.follow(first);
  }

  /** @param {Grant} grant */
  follow(grant) {
    this.clear();
    const age = performance.now() - grant.sent;
    const endWithin = grant.end_within_ms - (grant.state === "let_go" ? this.exitMargin : 0);
    const overrun = () => this.overrun(TOO_SLOW);
    this.after(grant.work_for_ms - age, this.onStop);
    if (endWithin <= 0) this.after(0, overrun);
    else this.after(endWithin - age - LAST_CHECK_MS, () => this.after(LAST_CHECK_MS, overrun));
  }

  /** @param {string} reason */
  overrun(reason) {
    if (this.hasOverrun) return;
    this.hasOverrun = true;
    this.onOverrun(reason);
  }

  clear() {
    this.timers.forEach((timer) => clearTimeout(timer));
    this.timers = [];
  }

  /**
   * Node runs timers before it reads sockets, so this lets a waiting reply cancel the action first.
   * @param {number} milliseconds
   * @param {() => void} action
   */
  after(milliseconds, action) {
    const fire = () => setImmediate(() => this.timers.includes(timer) && action());
    /** @type {NodeJS.Timeout} */
    const timer = setTimeout(fire, Math.max(0, milliseconds));
    this.timers.push(timer);
  }
}

/**
 * @param {string} program
 * @param {string} reason
 */
function exit(program, reason) {
  console.error(`electd: the work of '${program}' ${reason}`);
  process.exit(OVERRUN_STATUS);
}

module.exports = { lead };
