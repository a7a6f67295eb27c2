// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The runs and writes of a peer, which show a copy or an old image of its disk (R23).
struct CopyDetector: Hashable, Sendable {
    /// The highest known write number of its record (R23).
    private(set) var writeNumber: UInt64 = 0
    private var writeHeardAt = Instant.zero
    /// The run that reported that write itself; nil if another host reported it, or if the run has
    /// not greeted this host.
    private(set) var writeRun: UInt64?
    /// The start of the session over which `run` has greeted this host.
    private var greetedOver = Instant.zero
    /// Its present run, since when it is known, and the runs that it has replaced (R23b).
    private(set) var run: UInt64?
    private var runSince = Instant.zero
    private var replacedRuns: [UInt64] = []
    /// Until then, two copies of the node count as running.
    private(set) var copiedUntil = Instant.zero
    /// The start of the session over which it was last heard.
    private var session = Instant.zero

    /// Notes a write of its record (R23). The run is nil if it is not certain.
    mutating func wrote(_ number: UInt64, in run: UInt64? = nil, at now: Instant) {
        guard number > writeNumber else { return }
        (writeNumber, writeHeardAt, writeRun) = (number, now, run)
    }

    /// The run that sends over the newest session; nil if that is not certain.
    var speaker: UInt64? { session == greetedOver ? run : nil }

    /// Two copies do not greet this host again. While messages alternate between their sessions,
    /// both are running. A single run that sets up a new session changes only once.
    mutating func heard(over new: Instant, quiet: Span, at now: Instant) {
        if session != new, copiedUntil > now { copiedUntil = now + quiet }
        session = new
    }

    /// Returns whether two copies are running. They count as running for the time of `quiet`.
    mutating func greeted(_ hello: Hello, session: Instant, quiet: Span, at now: Instant) -> Bool {
        defer { wrote(hello.writeNumber, in: hello.run, at: now) }
        guard let last = run, last != hello.run else {
            if run == nil { runSince = now }
            (run, greetedOver) = (hello.run, session)
            return false
        }
        // If the handshake is older than the present run, the greeting proves nothing: it may
        // have been delayed.
        guard session > runSince else {
            // Two runs can answer one handshake if a copy of its first message was late.
            if session == greetedOver { greetedOver = .zero }
            return false
        }
        // A run returns that another run had replaced, over a later handshake:
        // both are alive (R23b).
        let isBack = replacedRuns.contains(hello.run)
        if isBack {
            copiedUntil = now + quiet
            replacedRuns.removeAll { $0 == hello.run }
        }
        replacedRuns.append(last)
        if replacedRuns.count > 8 { replacedRuns.removeFirst() }
        (run, runSince, greetedOver) = (hello.run, now, session)
        return isBack
    }

    /// The node's first greeting may show that it runs on an old image of its disk. It learns that
    /// from this host's greeting. A write that was heard after the handshake had begun proves
    /// nothing: it may be newer than the greeting.
    func olderImage(shownBy hello: Hello, of node: NodeID, session: Instant) -> Event? {
        guard run != hello.run, writeHeardAt < session, hello.writeNumber < writeNumber
        else { return nil }
        return .olderImageOf(node, told: writeNumber, own: hello.writeNumber)
    }

    mutating func forgetIncidentals() {
        (runSince, session, writeHeardAt, greetedOver) = (.zero, .zero, .zero, .zero)
    }
}
