// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

/// A leader whose electd-switch keeps its notes. Times of systemd are whole seconds here, and the gate
/// has opened at 10.
struct Leader {
    static let target = Side.leader.target
    static let job: UnitName = "job.service"
    var seen = Observation()
    private var supervisor = Supervisor(holdLimit: .seconds(90))
    private var now = Instant.zero

    /// The job is not a member, like an instance of PostgreSQL.
    init(_ change: (inout [UnitName: UnitFacts]) -> Void = { _ in }) {
        var facts = [
            Self.target: UnitFacts(needs: ["all.service"]),
            "all.service": UnitFacts(dependents: [Self.job], needs: [Self.job]),
            Self.job: UnitFacts(),
        ]
        change(&facts)
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 7)
        seen.hold = .held
        seen.set = UnitSet(facts)
        seen.isCurrent = true
        seen.units = facts.mapValues { _ in
            UnitState(active: .active, sub: .running, queuedJob: nil)
        }
        seen.files.gates[.leader] = OpenGate(epoch: 7, since: 10_000_000)
        seen.files.listed = seen.names(.leader)
    }

    mutating func end(
        _ unit: UnitName = job,
        as active: ActiveState = .failed,
        result: UnitResult = .signal,
        started: UInt64 = 11,
        at left: UInt64 = 20
    ) {
        var state = UnitState(active: active, startAttemptedAt: started * 1_000_000)
        state.result = result
        state.leftAt = left * 1_000_000
        state.downAt = state.leftAt
        state.mainExit = result == .success ? .clean : .signal
        seen.units[unit] = state
    }

    /// The starts and restarts within that many seconds.
    mutating func starts(within seconds: Int = 1) -> [Supervisor.Action] {
        (0...seconds).flatMap { _ in
            now = now + .seconds(1)
            return supervisor.step(seen, at: now).filter { action in
                if case .note(let notes) = action { seen.files.notes = notes }
                switch action {
                case .start, .startAlone, .restart: return true
                default: return false
                }
            }
        }
    }

    /// Begins a hand-over, and aborts it. Returns the starts when the gate opens again.
    mutating func abortHandover(epoch: UInt64 = 7, isJobAllowed: Bool = true) -> [Supervisor.Action]
    {
        seen.hold = .letGo
        seen.isJobAllowed = isJobAllowed
        #expect(supervisor.step(seen, at: now).contains(.close(.leader)))
        let gate = OpenGate(epoch: epoch, since: 30_000_000)
        seen.hold = .held
        seen.files.gates = [:]
        seen.files.opening = gate
        seen.lease?.epoch = epoch
        seen.isJobAllowed = true
        defer {
            seen.files.gates[.leader] = gate
            seen.files.opening = nil
        }
        return starts(within: 0)
    }

    mutating func restartSwitch() {
        supervisor = Supervisor(holdLimit: .seconds(90))
        for unit in seen.units.keys { seen.units[unit]?.stops.wasStopped = false }
    }

    var detail: String? { seen.states.first { $0.unit == Self.job }?.detail }

    var reason: DownReason? { seen.downReason(of: Self.job, .leader) }
    var isRestarted: Bool { seen.delayBeforeStart(of: Self.job, .leader) != nil }

    subscript(unit: UnitName) -> UnitState {
        get { seen[unit] }
        set { seen.units[unit] = newValue }
    }

    /// A stop job ends the unit. The `earlier` units had got theirs before.
    mutating func stop(_ unit: UnitName = job, at time: UInt64 = 20, after earlier: [UnitName] = [])
    {
        end(unit, as: .inactive, result: .success, at: time)
        self[unit].stops.wasStopped = true
        self[unit].stops.earlierStops = earlier
    }

    mutating func saveNotes() { seen.files.notes = seen.dueNotes }

    mutating func step(after delay: TimeSpan = .milliseconds(100)) -> [Supervisor.Action] {
        now = now + delay
        return supervisor.step(seen, at: now)
    }

    /// A copy with one change, for comparing variants of a situation.
    func with(_ change: (inout Leader) -> Void) -> Leader {
        var copy = self
        change(&copy)
        return copy
    }
}

extension Leader {
    static let db: UnitName = "db.service"

    /// The target wants exactly these units.
    init(members: [UnitName: UnitFacts]) {
        self.init {
            $0 = members
            $0[Self.target] = UnitFacts(needs: members.keys.sorted())
        }
    }

    /// The job has `Requires=` or `BindsTo=` on another unit.
    init(
        requiring unit: UnitName,
        isBound: Bool = false,
        _ change: (inout [UnitName: UnitFacts]) -> Void = { _ in }
    ) {
        self.init {
            $0[unit] = $0[unit] ?? UnitFacts()
            $0[Self.job] = UnitFacts(dependsOn: [unit], requires: [unit])
            $0[Self.job]?.boundTo = isBound ? [unit] : []
            change(&$0)
        }
    }
}
