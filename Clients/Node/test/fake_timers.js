// SPDX-License-Identifier: Apache-2.0
"use strict";

// An application's tests may fake the timers, even before they load this library.

const assert = require("node:assert/strict");
const fs = require("node:fs");
const net = require("node:net");
const test = require("node:test");
const timers = require("node:timers/promises");
const { status } = require("../../readers.json");

// This is what Sinon and `mock.timers` do. An early Node 18 lacks the latter.
timers.setImmediate = () => new Promise(() => {});
timers.setTimeout = timers.setImmediate;

const { getMembers, getView } = require("..");

test("queries end under fake timers", { timeout: 30000 }, async (t) => {
  const directory = fs.mkdtempSync("/var/tmp/electd-");
  const socket = `${directory}/electd.sock`;
  const reply = JSON.stringify({ parameters: { status } }) + "\0";
  const server = net.createServer((client) => client.once("data", () => client.end(reply))).listen(socket);
  t.after(() => {
    server.close();
    fs.rmSync(directory, { recursive: true });
  });
  assert.equal((await getView({ socket })).leader.name, "db2");
  assert.equal((await getMembers({ socket })).members.length, 3);
});
