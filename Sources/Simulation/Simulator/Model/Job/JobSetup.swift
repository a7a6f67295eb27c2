// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes

/// The configuration of a world's job, which is either a command under `electctl run` or a set of
/// systemd units. `Installation` says which of the units each host has.
struct JobSetup {
    // The units that a job may have.
    static let service: UnitName = "job.service"
    static let mount: UnitName = "data.mount"
    static let promotion: UnitName = "promote.service"
    static let virtualIP: UnitName = "electd-address@192.0.2.1-24.service"
    static let timer: UnitName = "timed.timer"
    /// A service that the timer may start at any time, and that leaves processes behind.
    static let timedService: UnitName = "timed.service"
    static let followerService: UnitName = "follow.service"
    /// A unit with `Restart=on-failure` that runs on every host. The service may depend on it.
    static let dependency: UnitName = "db.service"
    /// The unit that `Fence=` names.
    private static let fencedService: UnitName = "store.service"

    // The conditions of readiness that a job may have.
    static let check = ReadySettings.Condition(kind: .command, value: "check")
    static let secondCheck = ReadySettings.Condition(kind: .command, value: "ping")
    static let program = ReadySettings.Condition(kind: .program, value: "app")
    static let sidecar = ReadySettings.Condition(kind: .program, value: "sidecar")

    /// The units that the leader's target names. Without any, the job is a command.
    private(set) var leaderUnits: [UnitName] = []
    private(set) var definition = ServiceDefinition()
    /// What electd-switch finds on a host with the whole job, and on hosts that lack some of it.
    private(set) var units = UnitSet([:])
    private(set) var unitsWithoutVirtualIP = UnitSet([:])
    private(set) var unitsWithoutService = UnitSet([:])
    private(set) var unitsWithoutJob = UnitSet([:])

    /// The values of `HoldLimit=` and `MoveAfter=`.
    private(set) var holdLimit = TimeSpan.seconds(90)
    private(set) var moveAfter = TimeSpan.zero
    private(set) var ready = ReadySettings()
    private(set) var processes: [JobProcess] = [.daemon, .program]
    private var features: [JobFeature] = []

    /// Draws the job of a world. Outside the profile `jobs`, it is always a plain command. The
    /// odds and durations are only plausible choices, short enough to expire within a world.
    init(_ plan: Plan) {
        guard plan.profile == .jobs else { return }
        var prng = PRNG(seed: plan.seed, stream: .jobSetup)
        features = plan.jobFeatures
        // The keys are seconds, and the values their weights.
        holdLimit = .seconds(prng.pick(weighted: [0: 1, 2: 1, 5: 2, 20: 1]))
        if prng.flipCoin() {
            ready.conditions = [Self.check]
            ready.isStrict = prng.flipCoin()
        }
        // Most jobs consist of units, because those exercise more processes.
        let isCommand = prng.one(in: 6) || has(.program)
        if !isCommand { drawUnits(&prng) }
        applyFeatures()
    }

    /// A job of this one service, for tests.
    init(_ definition: ServiceDefinition, moveAfter: TimeSpan) {
        self.definition = definition
        self.moveAfter = moveAfter
        leaderUnits = [Self.service]
        defineUnits(hasFollowerService: false, hasFence: false)
    }

    func has(_ feature: JobFeature) -> Bool { features.contains(feature) }

    var usesUnits: Bool { !leaderUnits.isEmpty }
    var hasFence: Bool { !units.fence.named.isEmpty }
    var hasPromotion: Bool { leaderUnits.contains(Self.promotion) }

    /// The process that holds the leadership for the job.
    var holder: JobProcess { usesUnits ? .electdSwitch : .program }

    /// Whether a job that keeps failing moves to another host, which needs `MoveAfter=` or `Program=`.
    var movesFailingJob: Bool { usesUnits ? moveAfter > .zero : has(.program) }

    /// Draws the units and their settings. In a quarter of the worlds a failing job never moves,
    /// and in a third the service has a dependency.
    private mutating func drawUnits(_ prng: inout PRNG) {
        leaderUnits = [Self.service] + [Self.mount, Self.promotion].filter { _ in prng.flipCoin() }
        if has(.differentUnits) { leaderUnits.append(Self.virtualIP) }
        moveAfter = prng.one(in: 4) ? .zero : .seconds(3)
        let daemons = [.always, .onFailure, .no, nil].map { ServiceDefinition(restart: $0) }
        definition = prng.pick(from: daemons + [ServiceDefinition(kind: .script)])
        let hasFollowerService = prng.flipCoin()
        let hasFence = prng.flipCoin()
        if prng.one(in: 3) {
            definition.relation = prng.pick(from: ServiceDefinition.Relation.allCases)
        }
        defineUnits(hasFollowerService: hasFollowerService, hasFence: hasFence)
    }

    /// Adjusts the drawn job to the features, and drops `badRelease` if a failing job would not
    /// move.
    private mutating func applyFeatures() {
        if has(.createdSettings) {
            // The defaults of `HoldLimit=` and `MoveAfter=`.
            holdLimit = .seconds(120)
            moveAfter = .seconds(30)
        }
        if !movesFailingJob { features.removeAll { $0 == .badRelease } }
        if usesUnits || has(.program) { features.removeAll { $0 == .permanentProgram } }
        if !usesUnits { features.removeAll { $0 == .sideProgram } }
        if has(.sideProgram) { processes.append(.sidecar) }
        if has(.twoChecks) { ready.conditions = [Self.check, Self.secondCheck] }
        if !ready.conditions.isEmpty { processes.append(.checker) }
        if has(.program) { ready.conditions.append(Self.program) }
        if has(.sidecar) {
            ready.conditions.append(Self.sidecar)
            processes.append(.sidecar)
        }
    }

    /// Makes this a job of units: chooses its processes, and builds what electd-switch finds on a
    /// host with the whole job and on hosts that lack a part.
    private mutating func defineUnits(hasFollowerService: Bool, hasFence: Bool) {
        processes = [.daemon, .electdSwitch, .guardian, .systemd]
        let leaderTarget = Side.leader.target
        let followerTarget = Side.follower.target
        let fence = hasFence ? [Self.fencedService] : []
        var promotion = UnitFacts()
        promotion.isOneshot = true
        promotion.remainsAfterExit = true
        promotion.hasStopCommand = true

        var facts = [Self.service: definition.facts, Self.promotion: promotion]
        facts[leaderTarget, default: UnitFacts()].needs = leaderUnits
        facts[followerTarget, default: UnitFacts()].needs =
            hasFollowerService ? [Self.followerService] : []
        units = UnitSet(facts, fence: fence)
        unitsWithoutJob = UnitSet(facts.filter { $0.key == followerTarget })

        facts[leaderTarget]?.needs = leaderUnits.filter { $0 != Self.virtualIP }
        unitsWithoutVirtualIP = UnitSet(facts, fence: fence)

        facts[leaderTarget]?.needs = leaderUnits.filter { $0 == Self.virtualIP || $0 == Self.mount }
        unitsWithoutService = UnitSet(facts.filter { $0.key.isTarget })
    }
}
