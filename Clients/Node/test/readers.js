// SPDX-License-Identifier: Apache-2.0
"use strict";

// Tests the queries without a daemon. Clients/README.md explains the table.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const fs = require("node:fs");
const net = require("node:net");
const test = require("node:test");
const timers = require("node:timers/promises");
const util = require("node:util");
const table = require("../../readers.json");
const { follow, getMembers, getView } = require("..");
const { boottime, timeNamespace } = require("../clock.js");
const { publicStatusOrUnsure } = require("../files.js");

const BOOT_ID = fs.readFileSync("/proc/sys/kernel/random/boot_id", "latin1").trim();
const TMPFS = 0x01021994;

const fromNow = (seconds) => Math.round(boottime() * 1e6) + seconds * 1e9;

/** Makes a socket on which nobody listens, beside valid files. */
function prepare(t) {
  const directory = fs.mkdtempSync("/var/tmp/electd-");
  t.after(() => fs.rmSync(directory, { recursive: true }));
  const socket = `${directory}/electd.sock`;
  const server = net.createServer().listen(`${directory}/unused`);
  fs.renameSync(`${directory}/unused`, socket);
  server.close();
  publish(directory, {});
  return { directory, socket };
}

function publish(directory, row) {
  const status = { boot_id: BOOT_ID, ...table.status, ...row.status };
  const text = JSON.stringify(status, (key, value) => (key.endsWith("_boottime_ns") ? fromNow(value) : value));
  fs.writeFileSync(`${directory}/status.json`, text);
  const page = { ...table.page, ...row.page };
  const { inode, shifts } = timeNamespace();
  const bytes = Buffer.alloc(4096);
  bytes.write(`ELECTLP${page.version}`);
  bytes.writeUInt32LE(page.sequence, 8);
  bytes.writeUInt32LE(page.answer, 12);
  bytes.write(page.other_boot ? "11".repeat(16) : BOOT_ID.replaceAll("-", ""), 16, "hex");
  bytes.writeBigInt64LE(BigInt(page.epoch), 32);
  bytes.writeBigInt64LE(BigInt(page.decree), 40);
  bytes.writeBigInt64LE(BigInt(fromNow(page.valid_until)), 48);
  bytes.writeBigInt64LE(inode + BigInt(page.time_namespace), 208);
  bytes.writeBigInt64LE(shifts.boottime + BigInt(page.clock_shift), 216);
  bytes.writeBigInt64LE(inode + BigInt(page.shift_namespace), 224);
  bytes.writeBigInt64LE(BigInt(page.status_revision), 280);
  fs.writeFileSync(`${directory}/lease`, bytes);
}

function tamper(directory, row) {
  if (row.socket) fs.renameSync(`${directory}/electd.sock`, `${directory}/${row.socket}`);
  if (row.truncate) fs.truncateSync(`${directory}/${row.truncate}`);
  if (row.delete) fs.unlinkSync(`${directory}/${row.delete}`);
  if (row.link) {
    fs.renameSync(`${directory}/${row.link}`, `${directory}/target`);
    fs.symlinkSync("target", `${directory}/${row.link}`);
  }
  if (row.chown) fs.chownSync(`${directory}/${row.chown}`, 1, -1);
}

const describe = ({ name, host, labels, up, isLocal }) => [name, host, labels.port, up, isLocal].join();

async function expectResults(socket, row) {
  const refused = (error) => [["ECONNREFUSED", "ENOENT"].includes(error.code) ? "socket" : error];
  const view = await getView({ socket }).then(
    ({ epoch, leader, members }) => [epoch, leader ? describe(leader) : "unknown", ...members.map(describe)],
    refused,
  );
  assert.equal(view.join(" "), table.results[row.view]);
  const list = await getMembers({ socket }).then(
    ({ decree, isCurrent, members }) => [decree, isCurrent, ...members.map((m) => [describe(m), m.role, m.drained])],
    refused,
  );
  assert.equal(list.join(" "), table.results[row.members]);
}

function resultIfForbidden(socket) {
  try {
    const status = publicStatusOrUnsure(socket, new Error("forbidden"));
    return `${status.leader ?? "unknown"} ${fromNow(0) < status.members_until_boottime_ns}`;
  } catch {
    return "error";
  }
}

for (const row of table.rows) {
  test(row.name, async (t) => {
    const { directory, socket } = prepare(t);
    if (row.chown && process.geteuid() !== 0) return t.skip("needs root");
    if (row.page?.other_boot && fs.statfsSync?.(directory).type === TMPFS) return t.skip("needs a disk");
    publish(directory, { page: row.earlier_page });
    assert.ok((await getView({ socket })).leader, "an earlier answer, which must not be kept");
    publish(directory, row);
    tamper(directory, row);
    const path = row.socket ? `${directory}/${row.socket}` : socket;
    await expectResults(path, row);
    if (row.forbidden) assert.equal(resultIfForbidden(path), row.forbidden);
  });
}

test("a caller may modify its result, and no descriptor is kept", async (t) => {
  const { socket } = prepare(t);
  const before = fs.readdirSync("/proc/self/fd");
  const { leader, members } = await getView({ socket });
  for (const member of [leader, ...members, ...(await getMembers({ socket })).members]) member.labels.port = "modified";
  members.reverse();
  await expectResults(socket, { view: "db2", members: "current" });
  assert.deepEqual(fs.readdirSync("/proc/self/fd"), before);
});

test("a view is plain data before its members are copied", async (t) => {
  const { socket } = prepare(t);
  const view = await getView({ socket });
  const plain = { leader: view.leader, epoch: view.epoch, members: view.members };
  assert.equal(view.members, plain.members);
  for (const use of [(same) => same, JSON.stringify, util.inspect, Object.entries, Object.freeze]) {
    assert.deepEqual(use(await getView({ socket })), use(plain));
  }
  view.members = [];
  assert.deepEqual(view.members, []);
});

test("a query lets the event loop run, and fails once it is cancelled", async (t) => {
  const { socket } = prepare(t);
  for (const query of [getView, getMembers]) {
    const controller = new AbortController();
    setImmediate(() => controller.abort(new Error("cancelled")));
    await assert.rejects(query({ socket, signal: controller.signal }), /cancelled/);
  }
});

function replaceStatus(directory) {
  fs.copyFileSync(`${directory}/status.json`, `${directory}/new`);
  fs.renameSync(`${directory}/new`, `${directory}/status.json`);
}

test("a follower sleeps until the file is replaced, and closes each watcher", { timeout: 30000 }, async (t) => {
  const { directory, socket } = prepare(t);
  const watch = t.mock.method(fs, "watch");
  const views = follow({ socket });
  await views.next();
  const next = views.next();
  await timers.setTimeout(350);
  assert.equal(watch.mock.calls.length, 1);
  const closed = once(watch.mock.calls[0].result, "close");
  publish(directory, { status: { epoch: 8 }, page: { epoch: 8 } });
  replaceStatus(directory);
  assert.equal((await next).value.epoch, 8);
  await Promise.all([closed, once(watch.mock.calls[1].result, "close"), views.return()]);
});

test("an abandoned follower closes its watcher at the next refresh", { timeout: 30000 }, async (t) => {
  const { directory, socket } = prepare(t);
  const watch = t.mock.method(fs, "watch");
  await follow({ socket }).next();
  const watcher = watch.mock.calls[0].result.ref();
  t.after(() => watcher.close());
  replaceStatus(directory);
  await once(watcher, "close");
});

test("a follower needs no socket, but the files never stand in for one with another name", async (t) => {
  const { directory, socket } = prepare(t);
  fs.unlinkSync(socket);
  assert.ok((await follow({ socket }).next()).value.leader);
  assert.equal((await follow({ socket: `${directory}/other.sock` }).next()).value.leader, null);
});
