// SPDX-License-Identifier: Apache-2.0
// The reader of reading.py in Node.
import { setTimeout } from "node:timers/promises";
import { follow, getView } from "electd";

const describe = ({ name, host, labels, up, isLocal }) => [name, host, labels.port, up, isLocal].join();

function show({ epoch, leader, members }) {
  console.log([epoch, leader ? describe(leader) : "unknown", ...members.map(describe)].join(" "));
  // The view belongs to the reader, so this must not count as a change.
  members.reverse();
}

const query = () => getView({ timeout: 200 }).catch(() => ({ leader: null, epoch: 0, members: [] }));

async function poll(signal) {
  for (let shown; !signal.aborted; await setTimeout(50)) {
    const view = await query();
    const text = JSON.stringify(view);
    if (text !== shown) show(view);
    shown = text;
  }
}

async function main() {
  if (process.argv.includes("once")) return show(await getView());
  if (process.argv.includes("asked")) return process.stdin.on("data", async () => show(await query()));
  const shutdown = new AbortController();
  process.once("SIGTERM", () => shutdown.abort());
  if (process.argv.includes("poll")) return poll(shutdown.signal);
  for await (const view of follow({ signal: shutdown.signal })) show(view);
}

function blockEachTurn(seconds) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, seconds * 1000);
  setImmediate(blockEachTurn, seconds);
}

main();
if (process.env.READER_TURN) blockEachTurn(Number(process.env.READER_TURN));
