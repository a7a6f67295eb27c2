// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Detects that a peer's state directory was cloned or rolled back (R23, copies and old images).
///
/// A write number that decreases reveals a rollback. Each electd process, or *run*, has a random
/// number; if a run reappears after another has replaced it, two hosts share the identity. Sessions
/// are identified by the time at which their handshake began.
struct CopyDetector: Hashable, Sendable {
    /// The highest known write number of the peer's record (R23, copies and old images).
    private(set) var writeNumber: UInt64 = 0
    private var writeHeardAt = Instant.zero
    /// The run of the peer that reported `writeNumber`. Nil if the number came from another host,
    /// or if it is not certain which run sent it.
    private(set) var writeRun: UInt64?
    /// Identifies, by its start time, the session that carried the Hello of the peer's current run.
    /// Only messages of that session are known to come from that run.
    private var helloSessionStart = Instant.zero
    /// The peer's current run. `runSince` is when it became the current one, and `replacedRuns` are
    /// the runs before it (R23b, copies and old images).
    private(set) var run: UInt64?
    private var runSince = Instant.zero
    private var replacedRuns: [UInt64] = []
    /// The end of the quarantine that begins when two hosts are found to use this identity.
    private(set) var quarantinedUntil = Instant.zero
    /// The start time of the session in which the peer was last heard.
    private var session = Instant.zero

    /// Raises the peer's highest known write number. `run` is nil if it is uncertain which run
    /// wrote.
    mutating func wrote(_ number: UInt64, in run: UInt64? = nil, at now: Instant) {
        guard number > writeNumber else { return }
        writeNumber = number
        writeHeardAt = now
        writeRun = run
    }

    mutating func forgetWrites() {
        writeNumber = 0
        writeRun = nil
    }

    /// The run that sent the peer's last message; nil if that is not certain.
    var sendingRun: UInt64? { session == helloSessionStart ? run : nil }

    /// Records the session in which a message arrived. Two hosts with the same identity send no
    /// further Hello once they are detected, so the sign that both still run is that messages
    /// alternate between their sessions. Each change of session therefore extends the quarantine. A
    /// single host that reconnects extends it only once.
    mutating func heard(over new: Instant, quarantine: TimeSpan, at now: Instant) {
        if session != new, quarantinedUntil > now { quarantinedUntil = now + quarantine }
        session = new
    }

    /// Records a Hello, and returns whether it reveals two running copies of the peer. The peer is
    /// then quarantined for the time `quarantine`.
    mutating func greeted(_ hello: Hello, session: Instant, quarantine: TimeSpan, at now: Instant)
        -> Bool
    {
        defer { wrote(hello.writeNumber, in: hello.run, at: now) }
        guard let last = run, last != hello.run else {
            if run == nil { runSince = now }
            run = hello.run
            helloSessionStart = session
            return false
        }
        // Ignore a Hello whose session began before the peer's current run was first seen, because
        // it may be a delayed message from an earlier process.
        guard session > runSince else {
            // Two processes can answer the same handshake if a duplicate of its first message
            // arrives late. The session's start time then no longer identifies the sender.
            if session == helloSessionStart { helloSessionStart = .zero }
            return false
        }
        // If a run that had been replaced reappears in a newer session, two processes are using
        // this identity at once (R23b, copies and old images).
        let isBack = replacedRuns.contains(hello.run)
        if isBack {
            quarantinedUntil = now + quarantine
            replacedRuns.removeAll { $0 == hello.run }
        }
        replacedRuns.append(last)
        if replacedRuns.count > 8 { replacedRuns.removeFirst() }
        run = hello.run
        runSince = now
        helloSessionStart = session
        return isBack
    }

    /// Returns an event if the first Hello of a run has a lower write number than the node has
    /// reached before, which means that its disk was rolled back. The node itself finds out from
    /// this host's Hello. A write that was reported after the handshake began proves nothing,
    /// because it may be newer than the Hello.
    func diskRollbackEvent(shownBy hello: Hello, of node: NodeID, session: Instant) -> Event? {
        guard run != hello.run, writeHeardAt < session, hello.writeNumber < writeNumber
        else { return nil }
        return .olderImageOf(node, told: writeNumber, own: hello.writeNumber)
    }
}
