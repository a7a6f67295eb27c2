// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// The two groups of units that electd manages: those that run on the leader, and those that run on
/// followers. Each group has a gate (`OpenGate`), and at most one of the two is open on a host.
package enum Side: String, CaseIterable {
    case leader, follower

    /// The target in the default cluster.
    package var target: UnitName { Instance.default.target(self) }
    package var gate: SwitchFile { self == .leader ? .permitted : .following }
    package var environment: SwitchFile {
        self == .leader ? .leaderEnvironment : .followerEnvironment
    }
}

/// The parts of a unit's definition that matter to electd. They change only when systemd reloads.
/// electd-switch asks systemd for them. electd's generator runs before systemd has loaded any unit,
/// so it reads a subset from the unit files.
package struct UnitFacts: Equatable {
    /// What the timer's own `Persistent=` asks for.
    package enum MissedRuns { case skipped, catchUp }

    package var load = LoadState.loaded
    /// The units that stop with this one, or that it triggers.
    package var dependents: [UnitName] = []
    /// The units whose stop also stops this one, for example through `PartOf=`. Both directions are
    /// needed, because systemd unloads an unused unit, which then disappears from the `dependents`
    /// of other units.
    package var dependsOn: [UnitName] = []
    /// The units that this one pulls in, for example through `Wants=`, and those that pull it in.
    package var needs: [UnitName] = []
    package var neededBy: [UnitName] = []
    /// `Requires=`, `Requisite=` and `BindsTo=`.
    package var requires: [UnitName] = []
    /// `BindsTo=` and `StopPropagatedFrom=`, which also pass on an end that no stop job has caused.
    package var boundTo: [UnitName] = []
    /// `PartOf=`
    package var partOf: [UnitName] = []
    package var triggeredBy: [UnitName] = []
    package var before: [UnitName] = []
    package var after: [UnitName] = []
    /// The file names of its drop-ins.
    package var dropIns: [String] = []
    /// The paths of `ConditionPathExists=`.
    package var conditions: [String] = []
    /// The mount units for the paths of `AssertPathIsMountPoint=`.
    package var assertedMounts: [UnitName] = []
    /// False for a transient unit, and for a file system that was mounted by hand.
    package var hasFile = true
    /// Whether the type of this mount is one of a `NetworkFileSystem`.
    package var isNetworkMount = false
    package var isOneshot = false
    package var isForking = false
    /// Whether systemd has made it from a SysV script.
    package var isScript = false
    package var remainsAfterExit = false
    /// `Restart=`; nil if no file sets it in a way that systemd accepts.
    package var restart: RestartPolicy?
    /// False if only electd's generator has set `Restart=`.
    package var hasOwnRestart = false
    package var restartDelay = TimeSpan.zero
    package var stopsWhenUnneeded = false
    package var hasStopCommand = false
    /// Whether the service only runs true(1), and exists to group other units, like Debian's
    /// `postgresql.service`.
    package var isPlaceholder = false
    /// The setting or command that moves processes out of the unit's control group, if any.
    package var cgroupEscapeCause: String?
    /// Whether Podman has made the unit from a `.pod` quadlet. It starts only the pod's idle infra
    /// container, whereas each container that does any work has a unit of its own.
    package var isPod = false
    /// Whether a command of the unit is certain to start a container outside it.
    package var isCertainToEscape = false
    /// Whether a drop-in of electd blocks the unit for that reason.
    package var isRefused = false
    /// The setting, such as `OnBootSec=`, that makes a timer fire again on each new leader, if any.
    package var refiringTimerSetting: String?
    /// Whether a timer only counts from its service's last run, as with `OnUnitActiveSec=` alone.
    package var awaitsFirstRun = false

    /// Whether a calendar timer makes up for missed runs; nil for a unit without `OnCalendar=`.
    package var missedRuns: MissedRuns?
    /// Whether a timer has `RandomizedDelaySec=`.
    package var hasRandomDelay = false
    /// Whether systemd learns the main process from `PIDFile=`.
    package var hasPIDFile = false
    /// The units named by `Wants=`, `WantedBy=` and similar settings in this unit's own files, as
    /// opposed to dependencies that exist only as symlinks.
    package var declared: [UnitName] = []
    /// For one of electd's targets, the words in its drop-ins that may be meant to attach a unit.
    package var named: [UnitName] = []
    /// The unit for which this name is an alias, if it is one.
    package var realName: UnitName?

    /// `Environment=`, and the paths of `EnvironmentFile=`.
    package var variables: [String] = []
    package var variableFiles: [String] = []

    package init() {}

    /// Whether `Restart=` is `on-failure`, or one of its narrower variants such as `on-abort`.
    var restartsOnlyAfterFailure: Bool {
        [.onFailure, .onAbnormal, .onAbort, .other].contains(restart)
    }
    /// Whether systemd starts the service again after SIGKILL; see the table in systemd.service(5).
    var restartsAfterKill: Bool { [.always, .onFailure, .onAbnormal, .onAbort].contains(restart) }
    var restartsAfterSuccess: Bool { restart == .always || restart == .onSuccess }

    /// Whether the unit is a task: a oneshot service that becomes inactive when its work is done.
    package var isTask: Bool { isOneshot && !remainsAfterExit }

    /// Whether the unit is a promotion: its start changes something outside the unit, such as a
    /// database's role, and only its stop command (the demotion) undoes that.
    package var isPromotion: Bool { isOneshot && remainsAfterExit && hasStopCommand }

    /// The system target, such as `multi-user.target`, that starts the unit at boot, if any.
    package var bootTarget: UnitName? { neededBy.first { VitalUnits.targets.contains($0) } }
}

extension String {
    /// The last component of a path.
    package var fileName: String { split(separator: "/").last.map(String.init) ?? "" }

    /// A file name without its extension.
    package var stem: String {
        String(self[..<(utf8.lastIndex(of: UInt8(ascii: ".")) ?? endIndex)])
    }
}
