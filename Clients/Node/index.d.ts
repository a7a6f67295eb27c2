// SPDX-License-Identifier: Apache-2.0

/**
 * The leader's job. It must end soon after `signal` is aborted, and should send the epoch with each
 * write as a fencing token.
 */
export type Work<T> = (epoch: number, signal: AbortSignal) => T | Promise<T>;

export interface LeadOptions {
  /** Ends the call: it stops the work, waits for it, and resolves with `undefined`. */
  signal?: AbortSignal;
  /** Replaces the exit when the work does not stop in time. The call keeps waiting. */
  onOverrun?: (epoch: number) => void;
  /** electd's socket. The default is `$ELECTD_SOCKET`, or else `/run/electd/electd.sock`. */
  socket?: string;
}

/**
 * Runs `work` each time that this host becomes the leader, and aborts its signal before the
 * leadership ends. If the work does not end in time, the process exits with status 75. Neither can
 * happen while the event loop is blocked.
 *
 * If the work fails, or returns without being asked to, the call ends with that result. Another host
 * then takes over, provided that electd.conf lists the program as `Program=`. Every caller on the
 * leader runs its work. The section "lead" of electd-socket(7) has the whole contract.
 */
export function lead<T>(program: string, work: Work<T>, options?: LeadOptions): Promise<T | undefined>;
