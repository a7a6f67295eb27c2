// SPDX-License-Identifier: Apache-2.0

// Before a hand-over, the programs of this host that act as the leader must end (electd(7), HOLDING
// LEADERSHIP):
//
//      transfer ──▶ let_go ──▶ they stop, and close ──▶ withdrawn ──▶ released ──▶ next host leads
//
// The hand-over waits for programs for HoldLimit= at most, because any program that can open the
// socket may call Hold. Units of electd-leader.target can prevent a transfer, because their list is
// a file that only root can write. The file stays if electd-switch dies.
//
// A restart of electd closes the connections, while the lease and the programs continue. So the next
// run gives them time to connect again before a hand-over can begin. A program that calls KeepHold
// returns only after its work has ended, so a hand-over also waits for the time that it was allowed.

internal import Control
internal import Election
internal import Linux

enum HoldPhase {
    /// This host does not lead, or hands leadership over.
    case waiting
    case held(epoch: UInt64)
    case lettingGo(epoch: UInt64, until: Instant)
    case overdue(epoch: UInt64)

    var epoch: UInt64? {
        switch self {
        case .waiting: nil
        case .held(let epoch), .lettingGo(let epoch, _), .overdue(let epoch): epoch
        }
    }

    var until: Instant? {
        if case .lettingGo(_, let until) = self { return until }
        return nil
    }

    var delays: Bool {
        switch self {
        case .held, .lettingGo: true
        case .waiting, .overdue: false
        }
    }
}

extension ControlServer {
    var holders: Int { connections.count { $0.holding?.delays ?? false } }

    var holdingProcesses: [Int32] {
        connections.filter { $0.holding?.delays ?? false }
            .map { (try? $0.stream.peerCredentials())?.process ?? 0 }
    }

    /// How long the daemon waits for killed units when it stops.
    static let killLimit = Span.seconds(5)
    private static let unitsLook = Span.milliseconds(5)
    /// Clients try to connect every 100 ms.
    private static let returnLimit = Span.seconds(1)

    /// Must be called at the start of a run that continues the lease of the last one.
    func expectHolders(at now: Instant) {
        holdersReturnBy = now + Self.returnLimit
        let leaseEnd = Instant(host.leader(at: now).validUntil)
        formerWorkEndsBy = min(host.promisedUntil, leaseEnd, now + host.holdLimit)
        updateHolds(at: now)
    }

    /// Must be called when the leader, a hand-over or a hold has changed.
    func updateHolds(at now: Instant) {
        if let end = holdersReturnBy, end <= now { holdersReturnBy = nil }
        if let end = formerWorkEndsBy, end <= now { formerWorkEndsBy = nil }
        let mayReturn = holdersReturnBy != nil || formerWorkEndsBy != nil
        let hasClaims = connections.contains { $0.holding != nil }
        guard isHeld || hasClaims || mayReturn || unitsWait != nil || host.unitsMayRun else {
            return
        }
        let answer = host.leader(at: now)
        let epoch = answer.role == .leader ? answer.epoch : nil
        if epoch != nil, !isHeld, !jobsMustEnd, hasClaims {
            // The election must know about the hold before the program does.
            tellHost(true)
        }
        let unitsHold = waitForUnits(leads: epoch != nil, at: now)
        let mustEnd = jobsMustEnd
        for connection in connections {
            guard !connection.isClosed, let phase = connection.holding else { continue }
            if let next = next(after: phase, epoch, mustEnd, at: now) {
                enter(next, connection, answer)
            }
            tellKeptHold(connection, answer, at: now)
        }
        let isHeld = mayReturn || unitsHold || holders > 0
        if isHeld != self.isHeld { tellHost(isHeld) }
    }

    /// Whether programs and units must stop now.
    private var jobsMustEnd: Bool { handsOver || readiness.isBlocked && holdersReturnBy == nil }

    private var handsOver: Bool { host.handsOver && holdersReturnBy == nil }

    /// Whether to kill units that do not stop in time. Otherwise the hand-over is called off.
    private var killsUnits: Bool {
        host.unitsMayRun && (host.isStopping || host.holdLimit == .zero)
    }

    /// Returns whether units hold the leadership. Calls the hand-over off after `holdLimit`.
    private func waitForUnits(leads: Bool, at now: Instant) -> Bool {
        guard leads, host.unitsMayRun, handsOver else {
            unitsWait = nil
            return leads && host.unitsMayRun
        }
        let until = unitsWait?.until ?? now + host.holdLimit
        unitsWait = (until, now + Self.unitsLook)
        if host.hasFailedDemotion {
            // Waiting does not help, and a stop cannot be called off.
            if host.isStopping { return false }
        } else {
            guard until <= now else { return true }
            if killsUnits { return now < until + Self.killLimit }
        }
        unitsWait = nil
        host.callOffHandover()
        return true
    }

    private func tellHost(_ isHeld: Bool) {
        self.isHeld = isHeld
        host.holdChanged(isHeld)
    }

    /// Returns nil if the phase stays.
    ///
    /// - Parameter leads: the epoch under which this host leads.
    private func next(
        after phase: HoldPhase,
        _ leads: UInt64?,
        _ mustEnd: Bool,
        at now: Instant
    ) -> HoldPhase? {
        guard let leads else { return phase.epoch == nil ? nil : .waiting }
        if let epoch = phase.epoch, epoch != leads { return .waiting }
        switch phase {
        case .waiting: return mustEnd ? nil : .held(epoch: leads)
        case .held: return mustEnd ? .lettingGo(epoch: leads, until: now + host.holdLimit) : nil
        case .lettingGo(_, let until):
            if !mustEnd { return .held(epoch: leads) }
            guard until <= now else { return nil }
            // `waiting` sends `lost`, and electd-switch kills the units then.
            return killsUnits ? .waiting : .overdue(epoch: leads)
        case .overdue: return mustEnd ? nil : .held(epoch: leads)
        }
    }

    private func enter(_ phase: HoldPhase, _ connection: Connection, _ answer: LeaderReply) {
        let epoch = connection.holding?.epoch ?? answer.epoch
        if case .lettingGo(_, let until)? = connection.holding, until <= .now(), host.handsOver {
            let process = (try? connection.stream.peerCredentials())?.process ?? 0
            host.warn(
                "process \(process) did not let go of leadership within \(host.holdLimit): "
                    + "continuing the hand-over"
            )
        }
        connection.holding = phase.epoch == nil ? nil : phase
        guard case .hold = connection.waitsFor else {
            if connection.holding == nil { connection.kept.lostEpoch = epoch }
            return
        }
        var reply = HoldReply(
            .held,
            epoch: epoch,
            bootID: answer.bootID,
            validUntil: answer.validUntil,
            letGoBy: phase.until.map(UInt64.init)
        )
        switch phase {
        case .held: say(reply.reply(continues: true), to: connection)
        case .lettingGo:
            reply.state = .letGo
            say(reply.reply(continues: true), to: connection)
        case .overdue: break
        case .waiting:
            (reply.state, reply.validUntil) = (.lost, 0)
            finish(connection, reply.reply())
        }
    }
}
