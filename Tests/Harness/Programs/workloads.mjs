// SPDX-License-Identifier: Apache-2.0
// The job of trial.py in the shapes that real programs give it.
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { keepNoting, note, work } from "./job.mjs";

export function withAHelper(epoch, signal) {
  const helper = setInterval(() => note(epoch, "helps"), 50);
  signal.addEventListener("abort", () => clearInterval(helper));
  return work(epoch, signal);
}

export const sendReports = (epoch) => keepNoting(epoch, "works", 1000);

/** Nobody writes to the FIFO, so a thread of libuv blocks as on a dead NFS mount, and `process.exit` waits for it. */
export function withANativeCall(epoch, signal) {
  execFileSync("mkfifo", [`fifo-${epoch}`]);
  readFile(`fifo-${epoch}`);
  return work(epoch, signal);
}
