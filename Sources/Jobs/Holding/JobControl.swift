// SPDX-License-Identifier: Apache-2.0

// Before a hand-over, the programs of this host that act as the leader must end (electd(7), HOLDING
// LEADERSHIP):
//
//      transfer ──▶ let_go ──▶ they stop, and close ──▶ withdrawn ──▶ released ──▶ next host leads
//
// The hand-over waits for programs for HoldLimit= at most, because any program that can open the
// socket may call Hold. Units of electd-leader.target can prevent a transfer, because their list is
// a file that only root can write. The file stays if electd-switch dies. So the hand-over is a
// file too, which the next companion finds. A stop that cannot wait for the units any longer does
// not release the voters: the guard ends the units while the lease runs out.
//
// If the companion is missing or systemd hangs, the list stays. The guard then stops the units, or
// says that it can kill them, and the leader steps down: it gives up its lease, again without a
// release.
//
// A restart of electd closes the connections, while the lease and the programs continue. So the next
// run gives them time to connect again before a hand-over can begin. A program that calls KeepHold
// returns only after its work has ended, so a hand-over also waits for the time that it was allowed.

package import ElectTypes

/// The rules of the daemon about jobs: holds, readiness, `Strict=`, and the wait for units.
package struct JobControl {
    package struct Lease: Equatable {
        package var epoch: UInt64
        package var writtenAt: Instant
        package var validUntil: Instant

        package init(epoch: UInt64, writtenAt: Instant, validUntil: Instant) {
            (self.epoch, self.writtenAt, self.validUntil) = (epoch, writtenAt, validUntil)
        }
    }

    /// The state of the replica and of the companion's files at the time of a step.
    package struct Facts {
        /// Nil unless this host leads.
        package var lease: Lease?
        /// Whether another host leads, which shows that every lease of this host has ended.
        package var follows = false
        /// Whether the replica waits to hand over.
        package var handsOver = false
        /// Whether the cluster has agreed on `jobs=off`.
        package var isOff = false
        /// Whether elections are paused. No other host could follow a step-down then.
        package var isPaused = false
        /// The silence of the network that the job survives.
        package var silence = Span.zero
        package var moveAfter = Span.zero
        /// Whether the leader's target has units on this host, which then needs a companion.
        package var hasJob = false
        /// Whether the file `units` exists.
        package var hasUnits = false
        package var isGateOpen = false
        /// Whether those units have ended, but one of them has failed to undo its promotion.
        package var hasFailedDemotion = false
        /// Whether the guard has stopped the units, because no companion did.
        package var hasGuardStopped = false
        /// Whether the guard can end the units without systemd.
        package var canGuardKill = false

        package init() {}
    }

    /// The content of the file by which `Strict=yes` or `jobs=off` forbids the jobs. It outlasts a restart.
    package enum Block: String {
        case stopping = "stopping\n"
        case stopped = ""
    }

    package enum Effect: Equatable {
        /// Writes or removes the files for both. After a failure the caller calls `retryWrite`.
        case write(Block?, StopRequest?)
        /// Stores the latest end that a reply of KeepHold has allowed, for the next run.
        case promise(until: Instant)
        case reply(HoldNews, to: UInt64)
        /// The hand-over no longer waits for the program on this connection.
        case overdue(UInt64)

        // Inputs for the replica.
        case held(Bool)
        case ready(Bool)
        /// Units have not stopped in time, or a demotion has failed.
        case abort
        case stepDown
        case stop
    }

    private static let unitsLook = Span.milliseconds(5)

    package var holdLimit: Span
    package var readiness = Readiness()
    package private(set) var block: Block?
    package private(set) var handOver: StopRequest?
    /// When to write those two even if they have not changed. The last run may have left files.
    private var writeAt = Instant.zero
    /// Whether the replica knows that the leadership is held.
    package private(set) var isHeld = false
    package private(set) var isStopping = false
    /// The readiness that the replica knows.
    private var isReady = true
    private var hasPassedStop = false
    private var claims: [Claim] = []
    /// While the lease of the last run continues, its holders connect again until then, and each
    /// hand-over waits; nil if all had the time.
    private var holdersReturnBy: Instant?
    /// Programs that called KeepHold in the last run may still be stopping until then.
    private var formerWorkEndsBy: Instant?
    /// How long a hand-over waits for units, and when to check them again; nil if it does not wait.
    private var unitsWait: (until: Instant, pollAt: Instant)?

    /// - Parameter block: as the last run has left it.
    package init(holdLimit: Span, block: Block? = nil) {
        (self.holdLimit, self.block) = (holdLimit, block)
    }

    /// The latest time for the next step.
    package var deadline: Instant {
        var next = min(readiness.deadline, writeAt, unitsWait?.pollAt ?? .never)
        next = min(next, holdersReturnBy ?? .never, formerWorkEndsBy ?? .never)
        return claims.reduce(next) { min($0, $1.until ?? .never) }
    }

    /// The connections whose programs a hand-over would wait for.
    package var holders: [UInt64] { claims.filter(\.delays).map(\.connection) }

    /// The connections whose programs were asked to let go a second ago or earlier, and have not.
    package func slowHolders(at now: Instant) -> [UInt64] {
        claims.filter { $0.until.map { $0 - now <= holdLimit - .seconds(1) } ?? false }
            .map(\.connection)
    }

    /// The connections of all programs that have called Hold or KeepHold.
    package var connections: [UInt64] { claims.map(\.connection) }

    var awaitsHolders: Bool { holdersReturnBy != nil }

    // Inputs. Each takes effect in the next step.

    package mutating func configure(_ ready: ReadySettings, leads: Bool, at now: Instant) {
        readiness.configure(ready, isWorking: leads && block == nil, at: now)
    }

    /// Programs may still work under the lease of the last run.
    ///
    /// - Parameter promisedUntil: from the latest `Effect.promise`.
    package mutating func inherit(
        leaseEnd: Instant,
        promisedUntil: Instant,
        returnLimit: Span = JobTimeout.reconnect,
        at now: Instant
    ) {
        guard block != .stopped else { return }
        holdersReturnBy = now + returnLimit
        formerWorkEndsBy = min(promisedUntil, leaseEnd, now + holdLimit)
    }

    /// A call of Hold.
    package mutating func hold(_ connection: UInt64) {
        claims.removeAll { $0.connection == connection }
        claims.append(Claim(connection, isKept: false))
    }

    /// A call of KeepHold.
    package mutating func keepHold(_ connection: UInt64, at now: Instant) {
        guard let index = claims.firstIndex(where: { $0.connection == connection }) else {
            return claims.append(Claim(connection, isKept: true))
        }
        claims[index].callAgain(at: now)
    }

    package mutating func close(_ connection: UInt64) {
        claims.removeAll { $0.connection == connection }
        readiness.close(connection)
    }

    /// The lease page no longer says `leader`. The holds end even if it does so again at the next
    /// step.
    package mutating func withdraw() {
        for index in claims.indices { claims[index].lose() }
    }

    package mutating func retryWrite(at now: Instant) { writeAt = now + JobTimeout.writeRetry }

    /// SIGTERM.
    package mutating func stop() { isStopping = true }

    // Steps.

    /// If there are effects, the caller must do them, gather the facts again, and take the next step.
    /// An effect for the replica ends a step, because it can change the facts.
    package mutating func step(_ facts: Facts, at now: Instant) -> [Effect] {
        if let end = holdersReturnBy, end <= now { holdersReturnBy = nil }
        if let end = formerWorkEndsBy, end <= now || facts.follows { formerWorkEndsBy = nil }
        let (leads, wantsHandOver) = (facts.lease != nil, facts.handsOver || isStopping)
        readiness.update(facts, staysLeader: leads && !wantsHandOver, at: now)
        let handsOver = wantsHandOver && holdersReturnBy == nil
        let isBlocked = readiness.isBlocked || facts.isOff
        let mustEnd = handsOver || (isBlocked && holdersReturnBy == nil)
        let mayReturn = holdersReturnBy != nil || formerWorkEndsBy != nil

        // The replica must know about a hold before the program does.
        if !isHeld, mayReturn || (leads && !mustEnd && claims.contains(where: \.isWaiting)) {
            return [setHeld(true)]
        }
        let due: Block? = isBlocked ? (isHeld ? .stopping : .stopped) : nil
        var awaited: StopRequest?
        if leads, facts.hasUnits, mustEnd {
            if handsOver { awaited = isStopping ? .final : .revocable }
            if isUnattended, isStopping || isBlocked || !facts.isPaused { awaited = .unattended }
        }
        if block != due || handOver != awaited || writeAt <= now {
            (block, handOver, writeAt) = (due, awaited, .never)
            return [.write(due, awaited)]
        }
        if isReady != readiness.reasons.isEmpty {
            isReady.toggle()
            return [.ready(isReady)]
        }
        let units = waitForUnits(facts, handsOver: handsOver, at: now)
        if units == .abort { return [.abort] }
        if units == .stepDown { return [.stepDown] }

        var effects: [Effect] = []
        let order = Claim.Terms(
            lease: facts.lease,
            letGoBy: mustEnd ? now + holdLimit : nil,
            killsLate: killsUnits(facts)
        )
        for index in claims.indices {
            if wantsHandOver, claims[index].until ?? .never <= now {
                effects.append(.overdue(claims[index].connection))
            }
            claims[index].follow(order, at: now, &effects)
        }
        claims.removeAll(where: \.isOver)

        let waits = mayReturn || units == .hold || claims.contains(where: \.delays)
        if isHeld != (waits || units == .keepVoters) {
            effects.append(setHeld(!isHeld))
        } else if isStopping, !waits, !hasPassedStop {
            hasPassedStop = true
            effects.append(.stop)
        }
        return effects
    }

    private mutating func setHeld(_ isHeld: Bool) -> Effect {
        self.isHeld = isHeld
        return .held(isHeld)
    }

    /// Whether no companion will end the units. systemd starts none while electd stops.
    package var isUnattended: Bool {
        let companion = readiness.companion
        // Without a job no reports are due, but a companion that runs keeps its claim.
        let isAway = companion.isSilent && (isStopping || claims.isEmpty)
        return companion.isMissing || companion.failure != nil || isAway
            || (isStopping && companion.hasLeft)
    }

    /// Whether to kill units that do not stop in time. Otherwise the hand-over is aborted.
    private func killsUnits(_ facts: Facts) -> Bool {
        facts.hasUnits && (isStopping || holdLimit == .zero)
    }

    private enum UnitsVerdict {
        case none, hold, abort, stepDown
        /// A stop may continue, but must not release the voters.
        case keepVoters
    }

    private mutating func waitForUnits(_ facts: Facts, handsOver: Bool, at now: Instant)
        -> UnitsVerdict
    {
        guard facts.lease != nil, facts.hasUnits, handsOver else {
            unitsWait = nil
            return facts.hasUnits ? (facts.lease == nil ? .keepVoters : .hold) : .none
        }
        let until = unitsWait?.until ?? now + holdLimit
        unitsWait = (until, now + Self.unitsLook)
        let isLate = until + (killsUnits(facts) ? JobTimeout.killedUnits : .zero) <= now
        if isStopping {
            // Waiting does not help a failed demotion, and a stop cannot be aborted.
            if facts.hasFailedDemotion { return isUnattended ? .keepVoters : .none }
            return facts.hasGuardStopped || isLate ? .keepVoters : .hold
        }
        let isFutile = isUnattended && facts.isPaused
        if isUnattended, !isFutile, facts.hasGuardStopped || (isLate && facts.canGuardKill) {
            // Other programs keep their time to end.
            let isAwaited = formerWorkEndsBy != nil || claims.contains(where: \.delays)
            return isLate || !isAwaited ? .stepDown : .hold
        }
        guard isLate || isFutile || facts.hasFailedDemotion else { return .hold }
        unitsWait = nil
        return .abort
    }
}
