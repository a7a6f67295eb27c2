// SPDX-License-Identifier: Apache-2.0

/// A kind of fault. Each seed selects a random subset of the kinds, because faults hide each other if
/// all of them happen at once (swarm testing).
///
/// Saved plans and `--only` use the names of the cases, and `summary` explains them. Add new kinds at
/// the end, because the number of a kind seeds its PRNG.
package enum Fault: Int, CaseIterable, Sendable, BitwiseCopyable {
    case loss
    case duplication
    case delay
    case cut
    case crash
    case power
    case halfStep
    case freeze
    case halfFreeze
    case slowSync
    case failedSync
    case drift
    case lateTimer
    case blackout
    case wipe
    case transfer
    case stop
    case membership
    /// The sender of a packet learns that no daemon runs at its destination, as from an ICMP error.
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
    /// Routine maintenance by a careful operator.
    case upkeep
    /// A process of the job fails, other than the daemon and systemd.
    case helper
    case halfAction
    case unit
    case systemd
    case fullRun
    case check
    /// A disturbance of the leader that is so short that the job must keep running.
    case ripple
    case control
    /// A host of the initial list loses its disk, and runs `electctl init` again.
    case initAgain

    init?(name: some StringProtocol) {
        guard let fault = Self.allCases.first(where: { "\($0)" == name }) else { return nil }
        self = fault
    }

    /// The faults that the general profiles draw from.
    static let general = allCases.filter { !ofJobs.contains($0) && !ofSpecialProfiles.contains($0) }

    /// The faults that strike the job's processes, units and files, or that switch the job off.
    static let ofJobs: [Fault] = [
        .helper, .halfAction, .unit, .systemd, .fullRun, .check, .control,
    ]

    /// The protocol does not survive copied disks and older images (R23, copies and old images), and
    /// only real sessions reject replayed datagrams. The other faults here need checks of their own.
    private static let ofSpecialProfiles: [Fault] = [
        .clone, .rollback, .replay, .readiness, .turnover, .upkeep, .ripple, .initAgain,
    ]

    /// Whether the fault comes at random times. The others strike a packet, a write, a sync, a timer
    /// or a step.
    var isTimed: Bool {
        switch self {
        case .cut, .crash, .power, .freeze, .drift, .blackout, .rot, .wipe, .transfer, .stop,
            .membership, .clone, .rollback, .move, .recovery, .upgrade, .readiness, .helper, .unit,
            .systemd, .fullRun, .check, .ripple, .turnover, .upkeep, .control, .initAgain:
            true
        case .loss, .duplication, .delay, .damage, .halfStep, .halfFreeze, .slowSync, .failedSync,
            .hangingSync, .tornWrite, .lateTimer, .hint, .replay, .overtake, .midRound, .halfAction:
            false
        }
    }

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
        case .freeze: "processes are frozen"
        case .halfFreeze: "processes are frozen between two effects"
        case .slowSync: "syncs take long"
        case .failedSync: "syncs fail"
        case .drift: "clock rates change"
        case .lateTimer: "timers fire late"
        case .blackout: "all hosts go down at once"
        case .wipe: "hosts lose their disks"
        case .initAgain: "founders lose their disks, and run init again"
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
