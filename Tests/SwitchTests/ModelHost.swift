// SPDX-License-Identifier: Apache-2.0

import ElectTypes

@testable import Jobs

/// A host around the real supervisor: its files, its daemon, and a systemd that does things late and
/// in any order. It has no guard, so the supervisor alone must keep the promises.
struct ModelHost {
    struct Chance: RandomNumberGenerator {
        var state: UInt64

        mutating func next() -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return state ^ (state >> 32)
        }
    }

    static let (job, mount, promotion) = ("job.service", "data.mount", "promote.service")
    /// A timer starts it at any time, and it leaves processes behind.
    static let timed = "timed.service"
    static let follower = "follow.service"
    static let members = [job, mount, promotion]
    private static let leaderUnits = members + [timed]
    private static let tick = Span.milliseconds(250)

    var seen = Observation()
    var hasFaults = true
    private(set) var violations: [String] = []
    /// The situations that this run has reached.
    private(set) var reached: Set<String> = []
    /// Whether the service of the promotion accepts writes.
    private(set) var isPrimary = false

    private var chance: Chance
    private var supervisor = Supervisor(holdLimit: .seconds(90))
    private var now = Instant(1)
    private var epoch: UInt64 = 0
    private var handsOver = false
    private var isCutOff = false
    /// Whether the gate was open when the present step began.
    private var wasOpen = false
    private var starts = 0
    private var requests: [(unit: String, job: String)] = []
    /// The true states in systemd and the kernel. `seen.units` may be older.
    private var units: [String: UnitState] = [:]
    private var environments: [String: String] = [:]

    init(seed: UInt64) {
        chance = Chance(state: seed)
        let facts = [
            Side.leader.target: UnitFacts(needs: Self.members),
            Side.follower.target: UnitFacts(needs: [Self.follower]),
            Self.job: UnitFacts(dependents: [Self.timed]),
            Self.promotion: UnitFacts(
                isOneshot: true,
                remainsAfterExit: true,
                hasStopCommand: true
            ),
        ]
        seen.set = UnitSet(facts, fence: seed.isMultiple(of: 2) ? ["store.service"] : [])
    }

    subscript(unit: String) -> UnitState {
        get { units[unit] ?? UnitState() }
        set { units[unit] = newValue }
    }

    mutating func advance() {
        now = now + Self.tick
        runDaemon()
        runCompanion()
        runSystemd()
    }

    private mutating func fault(oneIn count: Int) -> Bool {
        hasFaults && Int.random(in: 0..<count, using: &chance) == 0
    }

    private mutating func require(_ holds: Bool, _ promise: String) {
        if !holds { violations.append("after \(now - Instant.zero): \(promise)") }
    }

    private mutating func runDaemon() {
        if seen.lease == nil {
            if fault(oneIn: 20) { follow() }
            guard fault(oneIn: 8) else { return }
            epoch += 1
            (seen.hold, seen.environments) = (.held, [.leader: "epoch \(epoch)"])
            (handsOver, isCutOff) = (false, false)
        }
        if fault(oneIn: isCutOff ? 8 : 40) { isCutOff.toggle() }
        if let lease = seen.lease, lease.killAt <= now { return follow() }
        if !isCutOff || seen.lease == nil {
            seen.lease = LeaseTimes(
                stopAt: now + Self.tick * 2,
                killAt: now + Self.tick * 4,
                epoch: epoch
            )
        }
        if !handsOver {
            handsOver = fault(oneIn: 15)
            seen.hold = handsOver ? .letGo : .held
        } else if seen.files.listed == nil, seen.hold == .none {
            reached.insert("handed over")
            require(Self.leaderUnits.allSatisfy { !self[$0].runs }, "a unit outlasts a hand-over")
            require(!isPrimary || seen.set.fence.isEmpty, "a primary outlasts a hand-over")
            follow()
        } else if seen.files.hasObjected || fault(oneIn: 30) {
            reached.insert(seen.files.hasObjected ? "objected" : "called off")
            (handsOver, seen.hold) = (false, .held)
        }
    }

    private mutating func follow() {
        epoch += 1
        (seen.lease, seen.hold, seen.environments) = (nil, .lost, [.follower: "leader \(epoch)"])
    }

    private mutating func runCompanion() {
        for _ in 0..<20 {
            // systemd replies only after it has read the earlier requests.
            seen.isCurrent = !fault(oneIn: 4)
            let start = self[Self.promotion].lastStart
            seen.files.invocations[Self.promotion] = start.isOver ? nil : start.id
            if seen.isCurrent {
                readRequests()
                seen.units = units
            }
            wasOpen = seen.files.grants[.leader] != nil
            let actions = supervisor.step(seen, at: now)
            if actions.isEmpty { return checkEndOfLease() }
            for action in actions {
                guard !fault(oneIn: 25) else { return crash() }
                perform(action)
            }
        }
        require(false, "the supervisor never rests")
    }

    private mutating func crash() {
        reached.insert("crashed")
        (supervisor, requests) = (Supervisor(holdLimit: .seconds(90)), [])
        (seen.hold, seen.units) = (.none, [:])
    }

    private mutating func checkEndOfLease() {
        guard seen.lease == nil else { return }
        require(seen.files.grants[.leader] == nil, "the gate is open without a lease")
        require(
            !self[Self.job].hasProcesses && !self[Self.timed].hasProcesses
                && self[Self.promotion].active != "activating",
            "a process outlasts the lease"
        )
        require(!isPrimary || seen.set.fence.isEmpty, "a primary outlasts the lease")
    }

    private mutating func perform(_ action: Supervisor.Action) {
        switch action {
        case .list(let names):
            if names == nil { checkRelease() }
            seen.files.listed = names
        case .setEnvironment(let side, let text): seen.files.environments[side] = text
        case .open(let side, let epoch):
            require(seen.files.grants.isEmpty, "both gates are open")
            for unit in [Self.job, Self.timed, Self.follower] where self[unit].hasProcesses {
                require(
                    environments[unit] == seen.environments[side],
                    "\(unit) runs for another leader"
                )
            }
            now.nanoseconds += 1
            seen.files.grants[side] = Grant(epoch: epoch, since: UInt64(now))
        case .close(let side): seen.files.grants[side] = nil
        case .start(let unit): requests.append((unit, "start"))
        case .stop(let unit, _): requests.append((unit, "stop"))
        case .terminate(let unit): if !fault(oneIn: 2) { self[unit].hasProcesses = false }
        case .kill(let names):
            for unit in names where self[unit].hasProcesses {
                reached.insert("killed \(unit)")
                let isDemotion = seen.files.markers[unit] == .finished(self[unit].lastStart.id)
                require(!isDemotion, "a demotion is killed")
                (self[unit].active, self[unit].hasProcesses) = ("failed", false)
                self[unit].lastStart.isOver = true
            }
        case .fence:
            reached.insert("fenced")
            let isDemoted = self[Self.promotion].isDown && self[Self.promotion].lastStart.isUndone
            require(!isDemoted || !seen.isCurrent || wasOpen, "the fence follows a good demotion")
            (isPrimary, seen.files.isFenced) = (false, true)
        case .mark(let unit, let marker): seen.files.markers[unit] = marker
        case .object: seen.files.hasObjected = true
        case .clearDemotion:
            if seen.files.isFenced { seen.files.markers = [:] }
            (seen.files.isFenced, seen.files.hasObjected) = (false, false)
        case .letGo: seen.hold = .none
        case .inherit, .log, .warn, .exit: break
        }
    }

    private mutating func checkRelease() {
        require(Self.leaderUnits.allSatisfy { self[$0].hasEnded }, "the list goes before its units")
        if seen.lease != nil, seen.environments[.leader] == seen.files.environments[.leader] {
            require(
                !isPrimary || seen.files.markers[Self.promotion] == .begun,
                "a failed demotion is ignored"
            )
        }
    }

    private mutating func readRequests() {
        for (unit, job) in requests {
            for one in [unit] + seen.set[unit].needs { self[one].job = job }
        }
        requests = []
    }

    private mutating func runSystemd() {
        if !fault(oneIn: 3) { readRequests() }
        if fault(oneIn: 20), self[Self.promotion].lastStart.hasBegun {
            reached.insert("reloaded")
            self[Self.promotion].lastStart.isUndone = false
        }
        if self[Self.promotion].active == "active", fault(oneIn: 20) {
            self[Self.promotion].job = "restart"
        }
        // Administrators and timers start units on any host.
        for unit in [Self.timed, Self.job, Self.promotion, Self.follower] where fault(oneIn: 12) {
            self[unit].job = "start"
        }
        for unit in units.keys.sorted().shuffled(using: &chance) where !fault(oneIn: 2) {
            runJob(of: unit)
        }
    }

    private mutating func runJob(of unit: String) {
        let side: Side =
            unit.hasPrefix("follow") || unit == Side.follower.target ? .follower : .leader
        var state = self[unit]
        state.sub = ""
        if state.active == "deactivating" {
            let fails = !unit.isTarget && fault(oneIn: 3)
            state.active = fails ? (unit.isMount ? "active" : "failed") : "inactive"
            state.hasProcesses = unit == Self.timed
            state.job = ["stop": "", "restart": "start"][state.job] ?? state.job
            if unit == Self.promotion, !fails {
                (isPrimary, state.lastStart.isUndone) = (false, true)
            }
        } else if ["stop", "restart"].contains(state.job), state.active == "active" {
            (state.active, state.hasProcesses) = ("deactivating", unit.isService)
        } else if state.job == "stop" {
            // No stop command runs for an interrupted start.
            if !state.isDown { (state.active, state.hasProcesses) = ("inactive", false) }
            state.job = ""
        } else if state.active == "activating" {
            let fails = !unit.isTarget && fault(oneIn: 6)
            (state.active, state.job) = (fails ? "failed" : "active", "")
            if fails || unit == Self.promotion { state.hasProcesses = false }
        } else if state.job == "start" {
            state.job = ""
            if state.isDown { state.triedAt = UInt64(now) }
            if state.isDown, seen.files.grants[side] != nil {
                (state.active, state.hasProcesses) = ("activating", unit.isService)
                environments[unit] = seen.files.environments[side]
                if unit == Self.promotion {
                    require(seen.files.markers[unit] != nil, "a promotion starts without a marker")
                    (isPrimary, starts) = (true, starts + 1)
                    state.lastStart = LastStart(id: "\(starts)", hasBegun: true, isUndone: false)
                }
            }
        }
        if unit == Self.promotion, state.active == "active" { state.sub = "exited" }
        (state.lastStart.isComplete, state.lastStart.isOver) = (state.sub == "exited", state.isDown)
        self[unit] = state
    }
}
