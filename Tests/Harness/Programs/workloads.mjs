// SPDX-License-Identifier: Apache-2.0
// The job of trial.py in the shapes that real programs give it.
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { keepNoting, note, take, work } from "./job.mjs";

export function withAHelper(epoch, signal) {
  const helper = setInterval(() => note(epoch, "helps"), 50);
  signal.addEventListener("abort", () => clearInterval(helper));
  return work(epoch, signal);
}

export async function sendReports(epoch) {
  if (take("step")) await keepNoting(epoch, "steps", 2000);
  await keepNoting(epoch, "works", 1000);
}

export async function failOnOrder(signal) {
  for (; !signal.aborted; await sleep(50)) {
    if (take("raise")) throw new Error("the job has failed");
  }
}

/** Nobody writes to the FIFO, so a thread of libuv blocks as on a dead NFS mount, and `process.exit` waits for it. */
export function withANativeCall(epoch, signal) {
  execFileSync("mkfifo", [`fifo-${epoch}`]);
  readFile(`fifo-${epoch}`);
  return work(epoch, signal);
}
