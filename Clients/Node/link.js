// SPDX-License-Identifier: Apache-2.0
"use strict";

const { EventEmitter } = require("node:events");
const fs = require("node:fs");
const net = require("node:net");
const { performance } = require("node:perf_hooks");
const timers = require("node:timers/promises");

const RECONNECT_MS = 100;
// A longer timer would fire at once.
const LONGEST_TIMER_MS = 2 ** 31 - 1;
// What stat(2) shows for a group that the user namespace of this process lacks.
const UNMAPPED_GROUP = 65534;

/**
 * A name of SetReady that describes the program instead of its health, and gets no reply.
 * @typedef {{name: string, reason?: string}} Statement
 */

/**
 * A Varlink call that is made again on a new connection whenever the old one ends.
 *
 * The event `up` comes before anything is sent on a new connection. The event `reply` has the reply's parameters
 * and the time at which the call was sent. The event `down` has the error that has ended a connection.
 */
class Link extends EventEmitter {
  /**
   * @param {string} path
   * @param {string} method
   * @param {object} parameters
   */
  constructor(path, method, parameters = {}) {
    super();
    this.path = path;
    this.method = `io.electd.${method}`;
    this.message = JSON.stringify({ method: this.method, parameters }) + "\0";
    /** @type {Statement[]} What each new connection states before its call. */
    this.preamble = [];
    this.sent = 0;
    this.isClosed = false;
    /** @type {NodeJS.Timeout | undefined} */
    this.timer = undefined;
    this.socket = this.connect();
  }

  call() {
    this.sent = performance.now();
    this.socket.write(this.message);
  }

  /**
   * Sends a statement on the present connection, if there is one.
   * @param {Statement} statement
   */
  state(statement) {
    if (this.socket.readyState !== "open") return;
    const call = { method: "io.electd.SetReady", parameters: { ...statement, ready: true }, oneway: true };
    this.socket.write(JSON.stringify(call) + "\0");
  }

  close() {
    this.isClosed = true;
    clearTimeout(this.timer);
    this.socket.destroy();
  }

  /** @returns {net.Socket} */
  connect() {
    const socket = net.connect({ path: this.path }).setEncoding("utf8");
    let failure = new Error("the connection has ended");
    let text = "";
    socket.on("connect", () => {
      this.emit("up");
      this.preamble.forEach((statement) => this.state(statement));
      this.call();
    });
    socket.on("data", (chunk) => {
      const replies = (text + chunk).split("\0");
      text = replies.pop() ?? "";
      for (const reply of replies) if (!socket.destroyed) this.receive(reply);
    });
    socket.on("error", (error) => (failure = isForbidden(error) ? withAdvice(error, this.path) : error));
    socket.on("close", () => {
      if (this.isClosed) return;
      this.timer = setTimeout(() => (this.socket = this.connect()), RECONNECT_MS);
      this.emit("down", failure);
    });
    return socket;
  }

  /** @param {string} text */
  receive(text) {
    let reply;
    try {
      reply = JSON.parse(text);
      if (reply.error) throw new Refusal(reply.error, reply.parameters);
    } catch (error) {
      this.socket.destroy(/** @type {Error} */ (error));
      return;
    }
    this.emit("reply", reply.parameters, this.sent);
  }
}

/** An error reply of electd. */
class Refusal extends Error {
  /**
   * @param {string} code
   * @param {unknown} details
   */
  constructor(code, details) {
    super(`${code} ${JSON.stringify(details)}`);
    this.code = code;
  }
}

/**
 * Whether trying again is useless without an operator's help.
 * @param {NodeJS.ErrnoException} error
 */
function isPermanent(error) {
  return isForbidden(error) || (error instanceof Refusal && error.code !== "io.electd.Busy");
}

/** @param {NodeJS.ErrnoException} error */
function isForbidden(error) {
  return error.code === "EACCES" || error.code === "EPERM" || error.code === "EAFNOSUPPORT";
}

/**
 * Returns a copy of the error that says how to get access to the socket.
 * @param {NodeJS.ErrnoException} error
 * @param {string} path
 */
function withAdvice(error, path) {
  const advice =
    error.code === "EAFNOSUPPORT" ? "add AF_UNIX to RestrictAddressFamilies= of this service" : howToGetAccess(path);
  return Object.assign(new Error(`${error.message}; ${advice}`), error);
}

/** @param {string} path */
function howToGetAccess(path) {
  const group = missingGroup(path);
  if (group === undefined) {
    return (
      "check the group and the mode of the socket and its directories, " +
      "and whether SELinux or AppArmor confines this program"
    );
  }
  if (group === "root") return "only the group 'root' may use it, so run this program as root";
  return `add this user to the group '${group}' and log in again, or give the service SupplementaryGroups=${group}`;
}

/**
 * Returns the group of the socket, if the lack of that group explains a refusal.
 * @param {string} path
 */
function missingGroup(path) {
  let number;
  try {
    const { uid, gid, mode } = fs.statSync(path);
    const user = process.geteuid?.();
    const needsGroup = (mode & 0o022) === 0o020 && user !== 0 && user !== uid;
    if (!needsGroup || gid === UNMAPPED_GROUP || process.getgroups?.().includes(gid)) return undefined;
    number = String(gid);
    return fs.readFileSync("/etc/group", "utf8").match(`(?:^|\n)([^:\n]+):[^:]*:${number}:`)?.[1] ?? number;
  } catch {
    return number;
  }
}

/**
 * Returns the device and inode to which a path leads, or nothing if there is no file.
 * @param {string} path
 */
function fileIdentity(path) {
  try {
    const { dev, ino } = fs.statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch {
    return undefined;
  }
}

/** @param {{socket?: string}} options */
function socketPath(options) {
  return options.socket || process.env.ELECTD_SOCKET || "/run/electd/electd.sock";
}

/**
 * Resolves after this time, or as soon as the signal is aborted.
 * @param {number} milliseconds
 * @param {AbortSignal | undefined} signal
 */
function sleep(milliseconds, signal) {
  return timers.setTimeout(Math.min(Math.max(0, milliseconds), LONGEST_TIMER_MS), null, { signal }).catch(() => null);
}

module.exports = { LONGEST_TIMER_MS, Link, RECONNECT_MS, fileIdentity, isForbidden, isPermanent, sleep, socketPath };
