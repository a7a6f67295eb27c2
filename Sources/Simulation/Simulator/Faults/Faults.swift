// SPDX-License-Identifier: Apache-2.0

import Election

/// Each seed selects a random subset, because faults hide each other if all of them happen at once
/// (swarm testing). Add new kinds at the end, because the number of a kind selects its dice.
package enum Fault: Int, CaseIterable, Sendable {
    case loss
    case duplication
    case delay
    case cut
    case crash
    case power
    case halfStep
    case pause
    case halfPause
    case slowSync
    case failedSync
    case drift
    case lateTimer
    case blackout
    case wipe
    case transfer
    case stop
    case membership
    case hint
    case damage
    case tornWrite
    case rot
    case hangingSync
    case replay
    case clone
    case rollback
    case move
    case recovery
    case upgrade
    case readiness
    case overtake
    case midRound
    case turnover
    case upkeep
    case helper
    case halfAction
    case unit
    case systemd
    case fullRun
    case check
    /// A fault within the outage tolerance. Saved plans and `--only` depend on this name.
    case ripple
    case control

    /// All faults except copied disks and older images, which the protocol does not survive (R23,
    /// copies and old images), and replayed datagrams, which only real sessions reject. Readiness and
    /// turnover have profiles of their own.
    static let survivable = allCases.filter {
        ![.replay, .clone, .rollback, .readiness, .turnover, .upkeep, .ripple].contains($0)
            && !ofJobs.contains($0)
    }

    /// Only the profile `jobs` has these, and `ripple`.
    static let ofJobs: [Fault] = [
        .helper, .halfAction, .unit, .systemd, .fullRun, .check, .control,
    ]

    var summary: String {
        switch self {
        case .loss: "packets are lost"
        case .duplication: "packets are duplicated"
        case .delay: "packets are late by more than a lease"
        case .overtake: "messages overtake each other by kind"
        case .midRound: "hosts die or are cut off in the middle of a round"
        case .cut: "links are cut, one way or both"
        case .crash: "processes die"
        case .power: "hosts lose power"
        case .halfStep: "processes die between two effects"
        case .pause: "processes are paused"
        case .halfPause: "processes are paused between two effects"
        case .slowSync: "syncs take long"
        case .failedSync: "syncs fail"
        case .drift: "clock rates change"
        case .lateTimer: "timers fire late"
        case .blackout: "all hosts go down at once"
        case .wipe: "hosts lose their disks"
        case .transfer: "leadership is handed over"
        case .stop: "hosts are stopped or restarted by operators"
        case .membership: "members change"
        case .hint: "the kernel reports dead processes"
        case .damage: "packets are damaged or cut short"
        case .tornWrite: "writes are torn, sector by sector"
        case .rot: "sectors rot"
        case .hangingSync: "syncs hang"
        case .replay: "datagrams are recorded and replayed"
        case .clone: "disks are copied, and both copies run"
        case .rollback: "older images of disks are restored"
        case .move: "addresses change"
        case .recovery: "majorities are lost or seem to be, and survivors are recovered"
        case .upgrade: "hosts support different protocol versions, and are upgraded"
        case .turnover: "hosts leave for good, and new ones come"
        case .upkeep: "operators drain, remove, pause, and fill the decree"
        case .readiness: "hosts become unready, and ready again"
        case .helper: "electd-switch, guards, checkers and programs die or stall"
        case .halfAction: "electd-switch and guards die or stall between two actions"
        case .unit: "units are late, fail, hang or exit"
        case .systemd: "systemd falls silent"
        case .fullRun: "/run fills up"
        case .check: "checks fail"
        case .control: "operators switch the job off, and pause elections for a day"
        case .ripple: "the leader is disturbed for less than the promised silence"
        }
    }
}

/// Which faults a seed may have. docs/simulator.adoc lists the profiles.
package enum Profile: String, CaseIterable, Sendable {
    case calm
    case swarm
    case storm
    case canary
    case session
    case clones
    case slewed
    case far
    case ready
    case narrow
    case passing
    case jobs
    case sick

    var isSealed: Bool { self == .session || self == .clones || self == .narrow }

    func faults(_ dice: inout Dice) -> [Fault] {
        switch self {
        case .calm: []
        case .swarm: Fault.survivable.filter { _ in dice.chance(ppm: 350_000) }
        case .storm: Fault.survivable
        case .canary: [.crash, .cut]
        case .session:
            Fault.survivable.filter { _ in dice.chance(ppm: 250_000) } + [.replay]
        case .clones:
            Fault.survivable.filter { _ in dice.chance(ppm: 250_000) } + [.clone, .rollback]
        case .slewed:
            Fault.survivable.filter { dice.chance(ppm: 250_000) || $0 == .drift }
        case .far: Fault.survivable.filter { _ in dice.chance(ppm: 150_000) }
        case .ready where dice.one(in: 4): [.readiness]
        case .ready: Fault.survivable.filter { _ in dice.chance(ppm: 250_000) } + [.readiness]
        case .passing:
            [
                .loss, .duplication, .delay, .cut, .crash, .power, .pause, .slowSync, .transfer,
                .stop,
            ]
            .filter { _ in dice.one(in: 5) }
                + [.move, .readiness, .upkeep].filter { _ in dice.one(in: 2) } + [.turnover]
        case .jobs where dice.one(in: 6): [.ripple]
        case .jobs:
            [.loss, .cut, .crash, .power, .pause, .halfStep, .drift].filter { _ in dice.one(in: 4) }
                + ([.transfer, .stop] + Fault.ofJobs).filter { _ in dice.one(in: 2) }
        case .sick: [.loss, .cut, .crash, .pause, .transfer, .stop].filter { _ in dice.one(in: 3) }
        case .narrow:
            [.loss, .cut, .crash, .power, .pause, .transfer, .stop].filter { _ in dice.one(in: 4) }
        }
    }
}

/// One fault in a run, for example `cut.3`. It keeps its number and its dice even if others are
/// left out, so a run can be repeated with two of its forty faults.
package struct InjectedFault: Hashable, Sendable, CustomStringConvertible {
    package let fault: Fault
    /// The number among faults of this kind, from 1.
    package let number: Int

    package init(_ fault: Fault, _ number: Int) {
        self.fault = fault
        self.number = number
    }

    package var description: String { "\(fault).\(number)" }
}

/// The faults that may happen, for example `cut.1,loss.4-6`.
package struct Selection: Hashable, Sendable, CustomStringConvertible {
    private var chosen: [Set<Int>]

    package init(_ faults: some Sequence<InjectedFault>) {
        chosen = Array(repeating: [], count: Fault.allCases.count)
        for one in faults { chosen[one.fault.rawValue].insert(one.number) }
    }

    /// `none` and the empty text select no fault.
    package init?(_ text: String) {
        self.init([])
        guard text != "none" else { return }
        for word in text.split(separator: ",") {
            let parts = word.split(separator: ".", omittingEmptySubsequences: false)
            guard parts.count == 2,
                let fault = Fault.allCases.first(where: { "\($0)" == parts[0] })
            else { return nil }
            let ends = parts[1].split(separator: "-", omittingEmptySubsequences: false)
            guard ends.count <= 2, let first = ends.first.flatMap({ Int($0) }),
                let last = ends.last.flatMap({ Int($0) }), 1 <= first, first <= last,
                last - first < 1_000_000
            else { return nil }
            chosen[fault.rawValue].formUnion(first...last)
        }
    }

    func has(_ fault: Fault) -> Bool { !chosen[fault.rawValue].isEmpty }

    package func contains(_ one: InjectedFault) -> Bool {
        chosen[one.fault.rawValue].contains(one.number)
    }

    package var description: String {
        var words: [String] = []
        for fault in Fault.allCases {
            var numbers = chosen[fault.rawValue].sorted()[...]
            while let first = numbers.popFirst() {
                var last = first
                while numbers.first == last + 1 { last = numbers.removeFirst() }
                words.append(first == last ? "\(fault).\(first)" : "\(fault).\(first)-\(last)")
            }
        }
        return words.isEmpty ? "none" : words.joined(separator: ",")
    }
}

struct FaultFilter {
    private let only: Selection?
    private var counts = Array(repeating: 0, count: Fault.allCases.count)
    private(set) var struck: [InjectedFault] = []

    init(only: Selection?) { self.only = only }

    mutating func next(_ fault: Fault) -> InjectedFault {
        counts[fault.rawValue] += 1
        return InjectedFault(fault, counts[fault.rawValue])
    }

    mutating func lets(_ injected: InjectedFault) -> Bool {
        if let only, !only.contains(injected) { return false }
        struck.append(injected)
        return true
    }
}

/// Independent dice for each link, disk or host.
struct Lanes {
    private let seed: UInt64
    private let part: UInt64
    private var counts: [UInt64]

    init(seed: UInt64, _ part: UInt64, lanes: Int) {
        self.seed = seed
        self.part = part
        counts = Array(repeating: 0, count: lanes)
    }

    mutating func next(_ lane: Int) -> Dice {
        counts[lane] += 1
        return Dice(seed: seed, part << 56 | UInt64(lane) << 32 | counts[lane])
    }
}

extension Dice {
    /// The dice of one fault decide its host, its duration, and when the next of its kind comes.
    init(_ injected: InjectedFault, of seed: UInt64) {
        let kind = UInt64(injected.fault.rawValue)
        self.init(seed: seed, 3 << 56 | kind << 32 | UInt64(injected.number))
    }
}

extension World {
    /// `what` describes the fault in the trace.
    mutating func strikes(
        _ fault: Fault,
        on host: Int = -1,
        _ what: @autoclosure () -> String
    ) -> Bool {
        let injected = faultFilter.next(fault)
        return strikes(injected, on: host, what())
    }

    mutating func strikes(
        _ injected: InjectedFault,
        on host: Int = -1,
        _ what: @autoclosure () -> String
    ) -> Bool {
        guard faultFilter.lets(injected) else { return false }
        trace.record(
            now,
            host,
            .injected(injected.fault),
            UInt64(injected.number),
            "\(injected): \(what())"
        )
        return true
    }
}
