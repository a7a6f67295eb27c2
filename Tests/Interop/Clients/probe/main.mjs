// SPDX-License-Identifier: Apache-2.0
// The probe of deadlines.py in Node.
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

lead("app", work, process.env.PROBE_CALLBACK ? { onOverrun: (epoch) => console.log("overrun", epoch) } : {});
