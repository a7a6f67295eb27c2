// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules

/// The configuration of the job. `Installation` says which parts of it each host has.
struct JobSetup {
    static let service: UnitName = "job.service"
    static let mount: UnitName = "data.mount"
    static let promotion: UnitName = "promote.service"
    /// A timer starts it at any time, and it leaves processes behind.
    static let timed: UnitName = "timed.service"
    static let follower: UnitName = "follow.service"
    static let check = ReadySettings.Condition(kind: .command, value: "check")
    static let secondCheck = ReadySettings.Condition(kind: .command, value: "ping")
    static let program = ReadySettings.Condition(kind: .program, value: "app")
    static let sidecar = ReadySettings.Condition(kind: .program, value: "sidecar")
    static let address: UnitName = "electd-address@192.0.2.1-24.service"
    static let timer: UnitName = "timed.timer"

    /// It runs on every host, with `Restart=on-failure`, and the service may depend on it.
    static let dependency: UnitName = "db.service"

    /// The definition of the job's main service.
    struct Service {
        enum Kind {
            case daemon
            /// systemd keeps it active without processes.
            case script
            /// A oneshot, which is `activating` while it works.
            case task
        }

        enum Relation: String, CaseIterable {
            case wants = "Wants", requires = "Requires", requisite = "Requisite"
            case bindsTo = "BindsTo", partOf = "PartOf"

            var passesStopsOn: Bool { self != .wants }
            var startsDependency: Bool { self != .requisite && self != .partOf }
            var needsDependency: Bool { self != .wants && self != .partOf }
        }

        var kind = Kind.daemon
        /// Nil if no file has `Restart=`, as for an instance.
        var restart: RestartPolicy?
        var relation: Relation?

        var facts: UnitFacts {
            var facts = UnitFacts()
            facts.dependents = [timed]
            facts.restart = restart
            facts.isForking = kind == .script
            facts.isOneshot = kind == .task
            if relation?.passesStopsOn == true { facts.dependsOn = [dependency] }
            if relation?.needsDependency == true { facts.requires = [dependency] }
            if relation == .bindsTo { facts.boundTo = [dependency] }
            return facts
        }
    }

    /// The members of the leader's target. Without any, the job is a command of `electctl run`.
    var members: [UnitName] = []
    var set = UnitSet([:])
    /// The set of a host that lacks the job.
    var setWithoutJob = UnitSet([:])
    /// The sets of hosts that have only a part of the job.
    var setWithoutAddress = UnitSet([:])
    var setWithoutService = UnitSet([:])
    private var features: [JobFeature] = []
    var holdLimit = Span.seconds(90)
    var moveAfter = Span.zero
    var ready = ReadySettings()
    var definition = Service()
    var parts = [Part.daemon, .program]

    init(_ plan: Plan) {
        guard plan.profile == .jobs else { return }
        var dice = Dice(seed: plan.seed, 10)
        holdLimit = .seconds(dice.choose([0, 2, 5, 5, 20]) ?? 0)
        if dice.one(in: 2) {
            ready.conditions = [Self.check]
            ready.isStrict = dice.one(in: 2)
        }
        features = plan.jobFeatures
        if !dice.one(in: 6), !has(.program) { addUnits(&dice) }
        if has(.createdSettings) {
            holdLimit = .seconds(120)
            moveAfter = .seconds(30)
        }
        // Without `Program=` or `MoveAfter=`, a job that fails does not move.
        if !has(.program), !usesUnits || moveAfter == .zero {
            features.removeAll { $0 == .badRelease }
        }
        if has(.twoChecks) { ready.conditions = [Self.check, Self.secondCheck] }
        if !ready.conditions.isEmpty { parts.append(.checker) }
        if has(.program) { ready.conditions.append(Self.program) }
        if has(.sidecar) {
            ready.conditions.append(Self.sidecar)
            parts.append(.sidecar)
        }
    }

    func has(_ feature: JobFeature) -> Bool { features.contains(feature) }

    /// A job of this one service.
    init(_ definition: Service, moveAfter: Span) {
        self.definition = definition
        self.moveAfter = moveAfter
        members = [Self.service]
        define(hasFollower: false, hasFence: false)
    }

    private mutating func addUnits(_ dice: inout Dice) {
        members = [Self.service] + [Self.mount, Self.promotion].filter { _ in dice.one(in: 2) }
        if has(.differentUnits) { members.append(Self.address) }
        moveAfter = .seconds(dice.one(in: 4) ? 0 : 3)
        let daemons = [.always, .onFailure, .no, nil].map { Service(restart: $0) }
        definition = dice.choose(daemons + [Service(kind: .script)]) ?? definition
        let hasFollower = dice.one(in: 2)
        let hasFence = dice.one(in: 2)
        if dice.one(in: 3) { definition.relation = dice.choose(Service.Relation.allCases) }
        define(hasFollower: hasFollower, hasFence: hasFence)
    }

    private mutating func define(hasFollower: Bool, hasFence: Bool) {
        parts = [.daemon, .electdSwitch, .guardian, .systemd]
        var facts: [UnitName: UnitFacts] = [:]
        facts[Side.leader.target, default: .init()].needs = members
        facts[Side.follower.target, default: .init()].needs = hasFollower ? [Self.follower] : []
        facts[Self.service] = definition.facts
        var promotion = UnitFacts()
        promotion.isOneshot = true
        promotion.remainsAfterExit = true
        promotion.hasStopCommand = true
        facts[Self.promotion] = promotion
        set = UnitSet(facts, fence: hasFence ? ["store.service"] : [])
        setWithoutJob = UnitSet(facts.filter { $0.key == Side.follower.target })
        facts[Side.leader.target]?.needs = members.filter { $0 != Self.address }
        setWithoutAddress = UnitSet(facts, fence: hasFence ? ["store.service"] : [])
        facts[Side.leader.target]?.needs = members.filter { $0 == Self.address || $0 == Self.mount }
        setWithoutService = UnitSet(facts.filter { $0.key.isTarget })
    }

    var usesUnits: Bool { !members.isEmpty }
    var holder: Part { usesUnits ? .electdSwitch : .program }
}
