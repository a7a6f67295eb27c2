// SPDX-License-Identifier: Apache-2.0
// The probe of lead_probes.py in Node.
import { once } from "node:events";
import { lead } from "electd";

async function work(epoch, signal) {
  console.log("working under epoch", epoch);
  await once(signal, "abort");
  if (process.env.PROBE_WAITS) {
    console.log("stopping");
    await once(process.stdin, "data");
  }
  console.log("stopped");
}

const shutdown = new AbortController();
process.once("SIGTERM", () => shutdown.abort());
const onOverrun = process.env.PROBE_CALLBACK ? (epoch) => console.log("overrun", epoch) : undefined;
lead(`app-Node${process.env.PROBE_SUFFIX ?? ""}`, work, { signal: shutdown.signal, onOverrun });
