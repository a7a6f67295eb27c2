// SPDX-License-Identifier: Apache-2.0

import Paxos

// Detection of copied state directories and of old images of them (R23, copies and old images).

extension Replica {
    mutating func greeted(
        _ hello: Hello,
        by node: NodeID,
        session: Instant,
        at now: Instant
    ) {
        var isAnswer = false
        for heard in hello.heard where heard.node == me {
            checkForRollback(told: heard.number, in: hello.writeRun, by: node)
            isAnswer = isAnswer || heard.number >= own.firstWrite
        }
        for survivor in hello.outlived where isMember(node) && electorate.contains(survivor) {
            recovery.outlive(survivor)
        }
        let quarantine = settings.copyQuarantine
        let older = peer(node)?.copyDetector.diskRollbackEvent(
            shownBy: hello,
            of: node,
            session: session
        )
        if let run = peer(node)?.copyDetector.run, run != hello.run, isElector(node) {
            excuseMiss(at: now)
        }
        if peer(node)?.copyDetector.run != hello.run { sentTable.startOver(for: node) }
        let isCopy = withPeer(node) {
            $0.greeted(hello, session: session, quarantine: quarantine, at: now)
        }
        if isCopy {
            emit(.copied(node))
            refuse(node, .zero, .copied)
        } else if let older {
            emit(older)
        }
        if let why = hello.resignation, node == learner.decided?.leader {
            candidate.leaderResigned(why)
        }
        if hello.isStopping {
            // End a pause when the leader stops. Its Release would normally do that, but it sends
            // none if its job is still running.
            if node == learner.decided?.leader { candidate.endPause() }
            stopResending(.hello, to: node)
            return maintenance.scheduleCheck(at: now)
        }
        if isAnswer {
            stopResending(.hello, to: node)
        } else if !isHalted {
            send(to: node, .hello(self.hello(to: node)))
        }
        if case .canvassing(let canvassing) = phase, learner.decided == nil,
            knownFounders.contains(node), canvassing.reply(of: node) == nil,
            !isAsking(node, .canvass)
        {
            ask(node, .canvass, .canvass(core.founding.canvassRequest), at: now)
        }
        // A host that has just connected hears the leader now, and not at the next heartbeat.
        if phase == .holdingBallot, isMember(node) { sendHeartbeat(to: node, at: now) }
    }

    /// Whether two running hosts share the node's identity, in which case its votes and requests
    /// are ignored.
    func isCopied(_ node: NodeID, at now: Instant) -> Bool {
        peer(node).map { $0.copyDetector.quarantinedUntil > now } ?? false
    }

    /// Halts if a peer's report shows that this host's disk was rolled back (R23a, copies and old
    /// images). That is the case if the peer knows a higher write number than this host has
    /// reached, or if another run has already used one of this run's write numbers.
    mutating func checkForRollback(told number: UInt64, in run: UInt64? = nil, by node: NodeID) {
        let isMadeTwice = number >= own.firstWrite && run.map { $0 != own.run } ?? false
        guard number > core.recordState.written || isMadeTwice, !isHalted else { return }
        let report = Event.olderImage(told: number, own: core.recordState.written, by: node)
        if isStranger(node) { return deferRollbackReport(report, from: node) }
        emit(report)
        halt()
    }

    /// Halts because a voter reports that another host is running with this host's identity. Both
    /// hosts halt, since neither can know which is the original (R23b, copies and old images).
    mutating func haltAsDuplicate() {
        emit(.copied(me))
        halt()
    }
}
