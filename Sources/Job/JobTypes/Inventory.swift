// SPDX-License-Identifier: Apache-2.0

/// The lists that a voter sends to the other hosts about its job: units, timers, checks and programs.
/// They are only hints, and are not agreed through Paxos.
public struct Inventory: Hashable, Sendable {
    /// The numbers are part of the protocol.
    public enum Topic: UInt8, CaseIterable, Sendable {
        /// The leader units; empty if electd-switch does not name them.
        case units = 1
        /// The last known run of each persistent timer.
        case timers = 2
        /// The health checks of `[Ready]` that fail; empty if the host could not run the job anyway.
        case failedChecks = 3
        /// The permanent programs that wait or work on the host, or that it expects back as the leader.
        case programs = 4

        /// Observers get only the units, which they need for their status reports.
        package var isForObservers: Bool { self == .units }
    }

    /// A unit, a timer, a failing check or a program.
    public struct Item: Hashable, Sendable {
        public var name: String
        /// For a timer, a wall-clock time in microseconds. For a check, 1 if its failure has ended.
        /// Otherwise 0.
        public var time: UInt64

        public init(_ name: String, time: UInt64 = 0) {
            self.name = name
            self.time = time
        }
    }

    public static let itemLimit = 64
    /// In bytes, as for the names of systemd's units.
    public static let nameLimit = 255

    private var lists = PerTopic<[Item]>([])

    public init() {}

    package init(_ job: LocalJob) {
        self[.units] = job.units
        self[.timers] = job.timers
        self[.programs] = job.programs.map { Item($0) }
        let checks = job.failures.preventsJob ? [] : job.failures.checks
        self[.failedChecks] = checks.map { Item($0, time: job.failures.ended.contains($0) ? 1 : 0) }
    }

    /// The failing checks, as far as the lists carry them.
    package var failures: Failures {
        var failures = Failures(checks: self[.failedChecks].map(\.name))
        failures.ended = self[.failedChecks].filter { $0.time > 0 }.map(\.name)
        return failures
    }

    /// The list for a topic. A list that exceeds a limit is stored as empty, because a truncated
    /// list would look as if this host lacked some items.
    public subscript(topic: Topic) -> [Item] {
        get { lists[topic] }
        set {
            let fits = newValue.allSatisfy { $0.name.utf8.count <= Self.nameLimit }
            lists[topic] = fits && newValue.count <= Self.itemLimit ? newValue : []
        }
    }
}
