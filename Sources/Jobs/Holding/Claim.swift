// SPDX-License-Identifier: Apache-2.0

// Hold and KeepHold have the same phases:
//
//      waiting ──▶ held ──▶ lettingGo ──▶ overdue        each of these three ──▶ lost
//                   ◀─── aborted ───┴────────┘
//
// Hold gets a reply for each change. KeepHold fetches each reply with a call:
//
//      program   sent ─────────────────────────── read ───────────── sent + work_for_ms
//      electd      └─ received ── renewal ── reply ┘
//                     '──────────────────── work_for_ms ─────────────────'
//
// The call is received after it was sent, so the program's deadline is never later than ours.

package import ElectTypes

/// A reply to Hold or KeepHold.
package struct HoldNews: Equatable {
    package enum State { case held, letGo, lost }

    package var state: State
    package var epoch: UInt64
    /// Only for Hold.
    package var letGoBy: Instant?
    /// Only for KeepHold. Both count from the call.
    package var workFor = Span.zero
    package var endWithin = Span.zero
}

/// The claim of one program on the leadership of this host.
struct Claim {
    struct Terms {
        var lease: JobControl.Lease?
        /// The limit for a program that is asked to stop now; nil if programs may work.
        var letGoBy: Instant?
        /// Whether a late program gets `lost`. electd-switch kills the units then.
        var killsLate: Bool
    }

    private enum Phase: Equatable {
        /// This host does not lead, or hands leadership over.
        case waiting
        case held
        case lettingGo(until: Instant)
        /// `HoldLimit=` has passed, so a hand-over no longer waits for this program.
        case overdue
        case lost
    }

    let connection: UInt64
    private let isKept: Bool
    private var phase = Phase.waiting
    private var epoch: UInt64 = 0
    /// Whether the program has got `lost`.
    private(set) var isOver = false
    private var awaitsReply = true
    /// When the present call of KeepHold was received. It is nil for the first call, which may wait
    /// for days: the program's clock may not count a suspend in that time.
    private var askedAt: Instant?
    /// The content of the last reply to KeepHold.
    private var told: (state: HoldNews.State, end: JobEnd)?

    init(_ connection: UInt64, isKept: Bool) {
        (self.connection, self.isKept) = (connection, isKept)
    }

    private var isWaiting: Bool { phase == .waiting }
    var isLost: Bool { phase == .lost }
    var until: Instant? { if case .lettingGo(let until) = phase { until } else { nil } }
    /// Whether a hand-over waits for this program.
    var delays: Bool { phase == .held || until != nil }

    mutating func callAgain(at now: Instant) { (awaitsReply, askedAt) = (true, now) }

    mutating func lose() { if !isWaiting { phase = .lost } }

    mutating func follow(_ terms: Terms, at now: Instant, _ effects: inout [JobControl.Effect]) {
        let old = phase
        if terms.lease?.epoch != epoch { lose() }
        if let lease = terms.lease, phase != .lost {
            (phase, epoch) = (next(terms, at: now), lease.epoch)
        }
        guard awaitsReply, !isWaiting else { return }
        var news = HoldNews(state: phase == .held ? .held : .letGo, epoch: epoch)
        if phase == .lost {
            (news.state, isOver) = (.lost, true)
        } else if isKept, let lease = terms.lease {
            guard addTimes(to: &news, lease, at: now, &effects) else { return }
            awaitsReply = false
        } else {
            guard phase != old, phase != .overdue else { return }
            news.letGoBy = until
        }
        effects.append(.reply(news, to: connection))
    }

    private func next(_ terms: Terms, at now: Instant) -> Phase {
        guard let letGoBy = terms.letGoBy else { return .held }
        if phase == .held { return .lettingGo(until: letGoBy) }
        guard let until, until <= now else { return phase }
        return terms.killsLate ? .lost : .overdue
    }

    /// Returns false if the call of KeepHold must continue to wait.
    private mutating func addTimes(
        to news: inout HoldNews,
        _ lease: JobControl.Lease,
        at now: Instant,
        _ effects: inout [JobControl.Effect]
    ) -> Bool {
        let end = JobEnd(writtenAt: lease.writtenAt, validUntil: lease.validUntil)
        if let told, told == (news.state, end) { return false }
        let start = askedAt ?? now
        if phase == .held {
            // The renewals are late. A program must not start work that it would stop at once.
            guard now < end.stopAt else { return false }
            news.workFor = max(end.stopAt, start) - start
        }
        if delays {
            let last = min(end.killAt, until ?? .never)
            news.endWithin = max(last, start) - start
            effects.append(.promise(until: last))
        }
        // The first reply counts from now, so it may be nearly used up. The next one follows at once.
        if askedAt != nil { told = (news.state, end) }
        return true
    }
}
