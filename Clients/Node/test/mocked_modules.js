// SPDX-License-Identifier: Apache-2.0
"use strict";

// An application's tests may replace one of Node's modules by a mock, which has only the functions that they use.

const assert = require("node:assert/strict");
const test = require("node:test");
const timers = require("node:timers/promises");
const { fakeDaemon } = require("./fake_daemon.js");

delete timers.scheduler;

const { getMembers, getView } = require("..");

test("queries work with a partial mock of the timers", async (t) => {
  const socket = fakeDaemon(t, "leader");
  assert.equal((await getView({ socket })).leader.name, "db2");
  assert.equal((await getMembers({ socket })).members.length, 3);
  await assert.rejects(getView({ socket: `${socket}.absent`, wait: 100 }), { code: "ENOENT" });
});

test("each query still gives the event loop a turn", async (t) => {
  const socket = fakeDaemon(t, "leader");
  for (const query of [getView, getMembers]) {
    let hadTurn = false;
    setImmediate(() => (hadTurn = true));
    await assert.rejects(query({ socket, signal: AbortSignal.abort() }), { name: "AbortError" });
    assert.ok(hadTurn);
  }
});
