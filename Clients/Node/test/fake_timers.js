// SPDX-License-Identifier: Apache-2.0
"use strict";

// An application's tests may fake the timers, even before they load this library.

const assert = require("node:assert/strict");
const test = require("node:test");
const timers = require("node:timers/promises");
const { fakeDaemon } = require("./fake_daemon.js");

// This is what Sinon and `mock.timers` do. An early Node 18 lacks the latter.
timers.setImmediate = () => new Promise(() => {});
timers.setTimeout = timers.setImmediate;
timers.scheduler.wait = timers.setImmediate;

const { getMembers, getView } = require("..");

test("queries end under fake timers", { timeout: 30000 }, async (t) => {
  const socket = fakeDaemon(t, "leader");
  assert.equal((await getView({ socket })).leader.name, "db2");
  assert.equal((await getMembers({ socket })).members.length, 3);
  await assert.rejects(getView({ socket: `${socket}.absent`, wait: 100 }), { code: "ENOENT" });
});
