// SPDX-License-Identifier: Apache-2.0
"use strict";

// Libraries share no class for a cancellation. Node and fetch have AbortError, axios has CanceledError,
// got has CancelError, and many generated API clients have APIUserAbortError. Only whole names count,
// because an error such as TransactionAbortedError is a real failure.
const CANCELLED = /^(Abort|APIUserAbort|Cancel|Cancell?ed)Error$/;
const DEEPEST_CAUSE = 10;

/**
 * Whether the error only reports that a signal was aborted, directly or through its `cause`.
 * @param {any} error
 * @param {unknown[]} reasons the reasons of the aborted signals
 * @returns {boolean}
 */
function isCancellation(error, reasons, depth = 0) {
  if (error === undefined || error === null || depth > DEEPEST_CAUSE) return false;
  if (reasons.includes(error) || CANCELLED.test(error.name) || CANCELLED.test(error.constructor?.name)) return true;
  // A child that was killed by a signal may have left its own children running.
  if (typeof error.signal === "string") return false;
  const causes = error instanceof AggregateError ? error.errors : [error.cause];
  return causes.length > 0 && causes.every((cause) => isCancellation(cause, reasons, depth + 1));
}

module.exports = { isCancellation };
