// SPDX-License-Identifier: Apache-2.0
"use strict";

const { EventEmitter } = require("node:events");
const net = require("node:net");
const { performance } = require("node:perf_hooks");

const RECONNECT_MS = 100;

/**
 * A Varlink call that is made again on a new connection whenever the old one ends.
 *
 * The event `reply` has the reply's parameters and the time at which the call was sent. The event
 * `down` has the error that has ended a connection.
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
    this.message = JSON.stringify({ method: `io.electd.${method}`, parameters }) + "\0";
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
    socket.on("connect", () => this.call());
    socket.on("data", (chunk) => {
      // Only one call is pending at a time, so nothing follows its reply.
      text += chunk;
      if (!text.endsWith("\0")) return;
      this.receive(text.slice(0, -1));
      text = "";
    });
    socket.on("error", (error) => (failure = error));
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
  if (error.code === "EACCES" || error.code === "EPERM") return true;
  return error instanceof Refusal && error.code !== "io.electd.Busy";
}

module.exports = { Link, isPermanent };
