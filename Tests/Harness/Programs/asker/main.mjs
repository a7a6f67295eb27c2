// SPDX-License-Identifier: Apache-2.0
// main.py in Node.
import assert from "node:assert";
import { createInterface } from "node:readline";
import { getView } from "electd";

const wait = 1000 * Number(process.argv[2] ?? 0);

createInterface({ input: process.stdin }).on("line", async (line) => {
  const times = [];
  while (times.length < Number(line)) {
    const began = process.hrtime.bigint();
    assert((await getView({ wait })).leader);
    times.push(Number(process.hrtime.bigint() - began));
  }
  console.log(times.sort((a, b) => a - b)[times.length >> 1]);
});
