// SPDX-License-Identifier: Apache-2.0
import { appendFileSync, existsSync, unlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const { JOB_LOG, JOB_ORDERS, JOB_STOP, HOST } = process.env;
const TICK = 50;

export function take(order) {
  const isGiven = existsSync(`${JOB_ORDERS}/${order}`);
  if (isGiven) unlinkSync(`${JOB_ORDERS}/${order}`);
  return isGiven;
}

export function note(epoch, state) {
  appendFileSync(JOB_LOG, `${Date.now() / 1000} ${HOST} ${epoch} ${state} ${process.pid}\n`);
}

export async function keepNoting(epoch, state, span) {
  const end = Date.now() + span;
  for (; Date.now() < end; await sleep(Math.min(TICK, end - Date.now()))) note(epoch, state);
}

/** The job of trial.py. */
export async function work(epoch, signal) {
  while (!signal.aborted) {
    if (take("fail")) throw new Error("the job has failed");
    if (take("return")) return;
    if (take("ignore")) await keepNoting(epoch, "ignores", Infinity);
    if (take("step")) await keepNoting(epoch, "steps", 1000);
    await keepNoting(epoch, "works", TICK);
  }
  await keepNoting(epoch, "stops", JOB_STOP * 1000);
  note(epoch, "ended");
  signal.throwIfAborted();
}
