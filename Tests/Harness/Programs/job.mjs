// SPDX-License-Identifier: Apache-2.0
import { appendFileSync, existsSync, unlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const { JOB_LOG, JOB_ORDERS, JOB_STOP, HOST } = process.env;
const TICK = 50;

function take(order) {
  const isGiven = existsSync(`${JOB_ORDERS}/${order}`);
  if (isGiven) unlinkSync(`${JOB_ORDERS}/${order}`);
  return isGiven;
}

/** The job of trial.py. */
export async function work(epoch, signal) {
  const note = (state) => appendFileSync(JOB_LOG, `${Date.now() / 1000} ${HOST} ${epoch} ${state} ${process.pid}\n`);
  async function keepNoting(state, span) {
    for (const end = Date.now() + span; Date.now() < end; await sleep(Math.min(TICK, end - Date.now()))) note(state);
  }
  while (!signal.aborted) {
    if (take("fail")) throw new Error("the job has failed");
    if (take("return")) return;
    if (take("ignore")) await keepNoting("ignores", Infinity);
    if (take("step")) await keepNoting("steps", 1000);
    await keepNoting("works", TICK);
  }
  await keepNoting("stops", JOB_STOP * 1000);
  note("ended");
  signal.throwIfAborted();
}
