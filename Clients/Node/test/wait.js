// SPDX-License-Identifier: Apache-2.0
"use strict";

const assert = require("node:assert/strict");
const { performance } = require("node:perf_hooks");
const test = require("node:test");
const { getView } = require("..");
const { noteMiss } = require("../wait.js");
const { fakeDaemon } = require("./fake_daemon.js");

const LONG = 30000;

test("a wait outlasts temporary failures", async (t) => {
  const socket = fakeDaemon(t, "hang", "close", "busy", "unknown", "leader");
  assert.ok((await getView({ socket, wait: LONG, timeout: 200 })).leader);
});

test("a permanent error ends the wait", async (t) => {
  const socket = fakeDaemon(t, "denied", "leader");
  await assert.rejects(getView({ socket, wait: LONG }), /PermissionDenied/);
});

test("a process waits once, and again after any query has found a leader", async (t) => {
  const socket = fakeDaemon(t, "close", "leader", "unknown", "leader");
  noteMiss(socket, performance.now() - LONG);
  await assert.rejects(getView({ socket, wait: LONG }));
  assert.ok((await getView({ socket })).leader);
  assert.ok((await getView({ socket, wait: LONG })).leader);
});

test("a hung daemon gets the shortest reply time", async (t) => {
  const began = performance.now();
  await assert.rejects(getView({ socket: fakeDaemon(t, "hang"), wait: 1, timeout: 2 * LONG }), { code: "ETIMEDOUT" });
  const took = performance.now() - began;
  assert.ok(190 < took && took < LONG, `${took} ms`);
});

test("a cancellation ends the wait", async () => {
  const controller = new AbortController();
  setTimeout(() => controller.abort(new Error("cancelled")), 50);
  const options = { socket: "/nonexistent/electd.sock", wait: Infinity, signal: controller.signal };
  await assert.rejects(getView(options), /cancelled/);
});

test("a wait leaves the event loop free, even with a null signal and a frozen clock", { timeout: LONG }, async (t) => {
  t.mock.method(performance, "now", () => 0);
  let hasFired = false;
  setTimeout(() => (hasFired = true), 1);
  await assert.rejects(getView({ socket: "/nonexistent/frozen.sock", wait: 500, signal: null }));
  assert.ok(hasFired);
});

test("a miss is forgotten after a minute without queries, and concerns only its socket", () => {
  for (const [socket, second, began] of [["a", 1, 1], ["b", 2, 2], ["a", 60, 1], ["a", 119, 1], ["a", 179, 179]]) {
    assert.equal(noteMiss(socket, second * 1000), began * 1000);
  }
});
