// SPDX-License-Identifier: Apache-2.0
// Answers a request to stop with each kind of error, and prints whether `lead` takes that for a failure.
import { execSync } from "node:child_process";
import { createRequire } from "node:module";
import { lead } from "electd";

const axios = createRequire(import.meta.url)("axios");
const NOWHERE = "http://127.0.0.1:2/";

const steps = {
  request: (signal) => global.fetch(NOWHERE, { signal }),
  axios: (signal) => axios.get(NOWHERE, { signal, proxy: false }),
  wrapped: (signal) => Promise.reject(new Error("no report", { cause: signal.reason })),
  own_reason: (_, callers) => callers.throwIfAborted(),
  failed_clean_up: (signal) => Promise.reject(new AggregateError([signal.reason, new Error("cannot roll back")])),
  similar_name: () => Promise.reject(new (class TransactionAbortedError extends Error {})()),
  killed_child: () => execSync("kill -KILL $$"),
};

async function main() {
  for (const [name, step] of Object.entries(steps)) {
    const shutdown = new AbortController();
    const work = (epoch, signal) => {
      shutdown.abort(new Error("shutting down"));
      return step(signal, shutdown.signal);
    };
    const outcome = await lead("app", work, { signal: shutdown.signal }).then(() => "obeys", () => "fails");
    console.log(outcome, name);
  }
}

main();
