// SPDX-License-Identifier: Apache-2.0

/** A host of the cluster. */
export interface Member {
  name: string;
  /** The first address without electd's port, and without brackets for IPv6. */
  host: string;
  labels: Record<string, string>;
  /** False once the cluster has declared the member down. */
  up: boolean;
  /** Whether this program runs on that host. */
  isLocal: boolean;
}

/** The cluster as this host knows it. */
export interface View {
  /** Null while the leader is unknown. The epoch and the members are then the last known ones. */
  leader: Member | null;
  epoch: number;
  members: Member[];
}

export interface ViewOptions {
  /** Makes `getView` reject with the signal's reason, and ends the loop over `follow`. */
  signal?: AbortSignal;
  /** electd's socket. The default is `$ELECTD_SOCKET`, or else `/run/electd/electd.sock`. */
  socket?: string;
}

/**
 * Returns the leader and the members. Rejects if electd is not running, or has not replied after
 * `timeout` milliseconds, which is 5000 by default. Any user may call it, because it reads the status
 * files if the socket is forbidden.
 */
export function getView(options?: ViewOptions & { timeout?: number }): Promise<View>;

/**
 * Yields the leader and the members at once, and then at each change. A slow reader skips to the
 * newest view.
 *
 * The leader is null while it is unknown, which includes an electd that has not started, is gone, or
 * hangs until its answer expires. The loop continues when electd is back. It throws only if waiting
 * cannot help, as when this process can use neither the socket nor the status files.
 */
export function follow(options?: ViewOptions): AsyncGenerator<View, void, undefined>;

/**
 * The leader's job. It must run until `signal` is aborted and end soon afterwards, and should send the
 * epoch with each write as a fencing token. The signal is also aborted when the work ends by itself.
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
 * leadership ends. If the work does not end in time, the process exits with status 75, or is killed
 * if another thread blocks the exit. None of this can happen while the event loop is blocked.
 *
 * If the work fails, or returns without being asked to, the call ends with that result. Another host
 * then takes over, provided that electd.conf lists the program as `Program=`. Every caller on the
 * leader runs its work. The section "lead" of electd-socket(7) has the whole contract.
 */
export function lead<T>(program: string, work: Work<T>, options?: LeadOptions): Promise<T | undefined>;

/**
 * `lead` in the background, for a server that must keep serving when its work fails.
 *
 * If the work fails or returns without being asked to, that is logged, and this host gives way for a
 * back-off that doubles from 2 s to a minute. `stop` stops the work, and resolves when it has ended.
 */
export function leading(program: string, work: Work<unknown>, options?: LeadOptions): { stop(): Promise<void> };
