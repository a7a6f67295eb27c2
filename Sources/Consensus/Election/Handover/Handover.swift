// SPDX-License-Identifier: Apache-2.0

/// The stage of a planned hand-over, on the leader that gives up (R18, release).
///
///              ┌───────── no program holds the leadership ────────┐
///              │                                                  ▼
///     ┌────▶ idle ── wanted ──▶ endingHolds ─ holders ended ─▶ proposing ── chosen ──▶ releasing
///     │        │  ◀── aborted ──┘                                                       ▲   │
///     │        └───── SIGTERM, and holders ended ──▶ stopping ─── chosen, or given up ──┘   │
///     └───────────────────── the next leader is heard, or a lease has passed ───────────────┘
///
/// The *holders* are the local programs that work under the lease; see `Leader.isHeld`.
///
/// The state is not stored: after a crash the next run is idle, so the holders start again on this
/// host, and a command must be repeated. A leader that loses its ballot in `endingHolds` or
/// `proposing` is idle again too. If it gives up while programs still hold its leadership, it skips
/// `releasing`, and the voters wait for the lease.
enum Handover: Hashable, Sendable {
    /// The reason for a hand-over that is waiting for this host's holders to end.
    enum Waiter: Hashable, Sendable {
        /// An operator's command that names another leader, such as `transfer` or `drain`.
        case command(RequestID)
        /// The leader itself, which has found a better host.
        case leader
        /// A decree that is already chosen, and would end this host's lease (see `Transition`).
        case chosenDecree
    }

    case idle
    /// The lease is still renewed while the holders end. The list is never empty. No successor is
    /// fixed yet, because the best one may fail in the meantime.
    case endingHolds(for: [Waiter])
    /// The voters are asked to accept a decree that names the successor.
    case proposing
    /// The daemon is stopping, and tries until the deadline to name a successor. Unlike the other
    /// stages, this one cannot be aborted.
    case stopping(until: Instant)
    /// This host no longer leads, and repeats its Release to the voters until the deadline.
    case releasing(until: Instant)

    /// Whether programs must let go of the leadership, and no new ones may take it.
    var endsHolds: Bool {
        switch self {
        case .endingHolds, .proposing, .stopping: true
        case .idle, .releasing: false
        }
    }

    var deadline: Instant? {
        switch self {
        case .stopping(let deadline), .releasing(let deadline): deadline
        case .idle, .endingHolds, .proposing: nil
        }
    }

    var waiters: [Waiter] { if case .endingHolds(let waiters) = self { waiters } else { [] } }

    mutating func endHolds(for waiter: Waiter) {
        if case .stopping = self { return }
        if !waiters.contains(waiter) { self = .endingHolds(for: waiters + [waiter]) }
    }

    /// This waiter no longer wants a hand-over. Holders may start again unless another one does.
    mutating func withdraw(_ waiter: Waiter) {
        guard waiters.contains(waiter) else { return }
        let others = waiters.filter { $0 != waiter }
        self = others.isEmpty ? .idle : .endingHolds(for: others)
    }

    mutating func propose() {
        if case .stopping = self { return }
        self = .proposing
    }

    /// Lets the holders continue on this host, unless the hand-over has come too far for that.
    mutating func abort() {
        switch self {
        case .endingHolds, .proposing: self = .idle
        case .idle, .stopping, .releasing: break
        }
    }
}
