// SPDX-License-Identifier: Apache-2.0

// A program holds the leadership by calling Hold or KeepHold (see io.electd.varlink), so that a
// hand-over waits until it has finished its work. Both calls go through the same phases:
//
//      waiting ──▶ held ──▶ lettingGo ──▶ overdue        each of these three ──▶ lost
//                   ◀─── aborted ───┴────────┘
//
// A caller skips `held` if it may be returning to a restarted daemon while the job is forbidden.
//
// One call of Hold gets a stream of replies as the state changes. KeepHold gets one reply per call,
// which says for how long the program may work:
//
//      program   sent ─────────────────────────── read ───────────── sent + work_for_ms
//      electd      └─ received ── renewal ── reply ┘
//                     '──────────────────── work_for_ms ─────────────────'
//
// The program counts that time from sending the call, and electd from receiving it, so the
// program's deadline is never later than electd's.
//
// The holder of a virtual IP calls HoldAddress instead. It is not told about the phases, because
// `electctl run` stops it. Closing its connection does not release the hold, because the address
// outlives a killed process.

package import ElectTypes
import JobTypes

/// A reply to Hold or KeepHold.
package struct HoldUpdate: Equatable {
    package enum State { case held, letGo, lost }

    package var state: State
    package var epoch: UInt64
    /// The deadline for letting go of the leadership. Only replies to Hold have it.
    package var letGoBy: Instant?
    /// How long the program may keep working, and how soon it must have stopped. Only replies to
    /// KeepHold have these durations, and both are measured from the call.
    package var workFor = TimeSpan.zero
    package var endWithin = TimeSpan.zero
}

/// Tracks one program that holds the leadership, and decides which replies it gets.
struct HoldCall {
    enum Method { case hold, keepHold, holdAddress }

    /// The facts of one step that apply to all programs alike.
    struct Terms {
        var lease: JobControl.Lease?
        /// The deadline for a program that is asked to stop now; nil if programs may keep working.
        var letGoBy: Instant?
        /// Whether a program that misses its deadline is sent `lost`, which makes electd-switch
        /// kill the units.
        var killsLate: Bool
        /// When the virtual IP of a holder that hangs will have expired.
        var addressEndsBy: Instant
        /// Whether a new caller may still be working from before the daemon's restart. It is then
        /// told to let go instead of being kept waiting, so that it gets its time to stop.
        var mayStillWork = false
    }

    private enum Phase: Equatable {
        /// The hold has not been granted yet, because this host does not lead, is handing over, or
        /// is not allowed to run the job.
        case waiting
        case held
        case lettingGo(until: Instant)
        /// `HoldLimit=` has passed, so a hand-over no longer waits for this program.
        case overdue
        case lost
    }

    let connection: UInt64
    let method: Method
    /// The virtual IP that HoldAddress has named.
    let address: String?
    /// Whether the connection has closed while its virtual IP was on this host.
    var isAbandoned = false
    private var phase = Phase.waiting
    private var epoch: UInt64 = 0
    /// Whether the program has been sent `lost`, which is the last reply.
    private(set) var isOver = false
    /// The latest time until which a reply to KeepHold has allowed work.
    private(set) var promisedUntil = Instant.zero
    private var awaitsReply: Bool
    /// When the pending call of KeepHold was received. This is nil for the first call, whose
    /// durations are measured from the reply instead. That call may wait for days, and if the
    /// machine is suspended meanwhile, the program's clock may fall behind the daemon's.
    private var calledAt: Instant?
    /// The content of the last reply to KeepHold.
    private var lastReply: (state: HoldUpdate.State, end: JobEnd)?

    init(_ connection: UInt64, _ method: Method, address: String? = nil) {
        self.address = address
        self.connection = connection
        self.method = method
        awaitsReply = method != .holdAddress
    }

    var isWaiting: Bool { phase == .waiting }
    var isLost: Bool { phase == .lost }
    var until: Instant? { if case .lettingGo(let until) = phase { until } else { nil } }
    /// Whether a hand-over waits for this program.
    var delaysHandover: Bool { phase == .held || until != nil }
    /// Whether `HoldLimit=` has passed, and the program may still work. A caller of Hold that has
    /// missed the request to let go finds a renewed lease on the page for as long as this host leads.
    var worksOverdue: Bool { method == .hold && phase == .overdue }

    mutating func callAgain(at now: Instant) {
        awaitsReply = true
        calledAt = now
    }

    mutating func lose() { if !isWaiting { phase = .lost } }

    mutating func update(_ terms: Terms, at now: Instant, _ effects: inout [JobControl.Effect]) {
        let old = phase
        if terms.lease?.epoch != epoch { lose() }
        if let lease = terms.lease, phase != .lost {
            phase = next(terms, at: now)
            epoch = lease.epoch
        }
        guard awaitsReply, !isWaiting else { return }
        var reply = HoldUpdate(state: phase == .held ? .held : .letGo, epoch: epoch)
        if phase == .lost {
            reply.state = .lost
            isOver = true
        } else if method == .keepHold, let lease = terms.lease {
            guard addTimes(to: &reply, lease, at: now, &effects) else { return }
            awaitsReply = false
        } else {
            guard phase != old, phase != .overdue else { return }
            reply.letGoBy = until
        }
        effects.append(.reply(reply, to: connection))
    }

    private func next(_ terms: Terms, at now: Instant) -> Phase {
        guard var letGoBy = terms.letGoBy else { return .held }
        if method == .holdAddress { letGoBy = max(letGoBy, terms.addressEndsBy) }
        let mayWork = phase == .held || (isWaiting && terms.mayStillWork)
        if mayWork { return .lettingGo(until: letGoBy) }
        guard let until, until <= now else { return phase }
        return terms.killsLate ? .lost : .overdue
    }

    /// Fills in the durations of a reply to KeepHold. Returns false if the reply must wait, because
    /// nothing has changed since the last one or the lease is about to expire.
    private mutating func addTimes(
        to reply: inout HoldUpdate,
        _ lease: JobControl.Lease,
        at now: Instant,
        _ effects: inout [JobControl.Effect]
    ) -> Bool {
        let end = JobEnd(writtenAt: lease.writtenAt, validUntil: lease.validUntil)
        if let lastReply, lastReply == (reply.state, end) { return false }
        let start = calledAt ?? now
        if phase == .held {
            // If the lease renewal is overdue, do not let the program start work that it would have
            // to stop at once. A new hold needs a margin, because a program stops a little before
            // `stopAt`, and then asks again.
            let margin = calledAt == nil ? (end.stopAt - lease.writtenAt) / 4 : .zero
            guard now + margin < end.stopAt else { return false }
            reply.workFor = max(end.stopAt, start) - start
        }
        if delaysHandover {
            let last = min(end.killAt, until ?? .never)
            reply.endWithin = max(last, start) - start
            promisedUntil = max(promisedUntil, last)
            effects.append(.promise(until: last))
        }
        // The program measures from its call, so the time in the first reply may be used up on
        // arrival. Leaving `lastReply` unset makes sure that the second call is answered at once.
        if calledAt != nil { lastReply = (reply.state, end) }
        return true
    }
}
