// SPDX-License-Identifier: Apache-2.0

package import CommandSupport
import Config
package import Control
package import ElectTypes
import JobRules
import JobTypes
import Linux

extension UnitReport.Line {
    /// This line of the report of electd-switch as a finding; nil if there is nothing to say about it.
    var finding: Problem? {
        switch kind {
        case .target, .member, .commonName, .running, .idle, .failing: nil
        case .starting:
            .remark(
                .unitStarting,
                "\(unit) is starting",
                remedy: "run \(command: "systemctl status \(unit)")"
            )
        case .missing:
            .fault(
                .unitNotRunning,
                absence,
                remedy: "run \(command: "systemctl status \(unit)")"
            )
        case .stray:
            .fault(
                .unitStray,
                "\(unit) must not run on this host, and has not stopped (\(detail))",
                remedy: "run \(command: "systemctl status \(unit)")"
            )
        case .stopping:
            .remark(
                .unitStopping,
                "the hand-over waits for \(unit), which \(detail)",
                remedy: "run \(command: "systemctl status \(unit)")"
            )
        case .stuck:
            .fault(
                .unitStuck,
                "\(unit) cannot end, because \(detail)",
                remedy: JobState.stuckAdvice
            )
        case .undemoted:
            .fault(
                .unitNotDemoted,
                "the stop command of \(unit) has not succeeded, so this host may still act as the primary",
                remedy:
                    "demote the service by hand, run \(command: "rm \(Instance.current.path(of: .undo))/\(unit).*"), and set Fence="
            )
        case .vital:
            .fault(
                .unitVital,
                "this host needs \(unit), so electd does not keep it to one host (\(detail))",
                remedy: unit.isMount
                    ? "if only the leader needs it, add noauto in /etc/fstab and run \(command: "systemctl daemon-reload")"
                    : "remove one of these dependencies; to take the unit out of the target, run "
                        + "\(command: "rm /etc/systemd/system/\(words.first ?? "").wants/\(words.dropFirst(2).first ?? unit.text)") "
                        + "and \(command: "systemctl daemon-reload")"
            )
        case .link:
            .fault(
                .unitVital,
                "\(unit) may carry the network of this host, so it runs on every host (\(detail))",
                remedy:
                    "if only one host needs it, \(addition(to: words.first)); otherwise remove one of these dependencies"
            )
        case .ungated:
            .fault(
                .unitNoGate,
                "\(unit) lacks the start condition that electd adds to leader units, so it can "
                    + "start on any host",
                remedy:
                    "run \(command: "systemctl daemon-reload"), and see \(command: "journalctl -u electd-switch")"
            )
        case .escapes:
            .fault(
                .unitEscapes,
                EscapingCommand.warning(unit, cause: detail),
                remedy: "run \(command: "systemctl edit \(unit)"); \(EscapingCommand.advice)"
            )
        case .session:
            .fault(
                .unitEscapes,
                "\(unit) runs its work in a login session, as su does, so electd may not notice a "
                    + "crash, and a shutdown can end the work before the unit's stop command",
                remedy:
                    "change the user with User= or with 'runuser -u USER -- COMMAND' instead, on every "
                    + "host, and restart the unit"
            )
        case .refused:
            .fault(
                .unitEscapes,
                EscapingCommand.refusal(unit),
                remedy: JobState.containerAdvice
            )
        // The diagnosis has this finding, so that `electctl status` shows it too.
        case .ignored: nil
        case .notFound:
            .remark(
                .unitNotFound,
                "\(detail) wants \(unit), but this host has no such unit"
                    + (unit.isMount ? ": \(unit.missingMountHint)" : ""),
                remedy: "install it if this host may run it; if the name is wrong, find the line "
                    + "with \(command: "systemctl cat \(detail)"), correct it, and run \(command: "systemctl daemon-reload")"
            )
        case .bothTargets:
            .fault(
                .unitBothTargets,
                "\(unit) belongs to the leader and to the followers, so it never starts",
                remedy:
                    "run \(command: "systemctl list-dependencies --reverse \(unit)"), and remove it from one target"
            )
        case .twoClusters:
            .fault(
                .unitTwoClusters,
                "\(unit) belongs to two clusters, so it runs only while both choose the same host: \(detail)",
                remedy:
                    "remove a dependency from one of these chains, or put units that need each other into one cluster"
            )
        case .badFence:
            .fault(
                .unitBadFence,
                "Fence= has no effect on \(unit), which \(detail)",
                remedy: "in Fence=, name the service that runs the primary's processes, then "
                    + "\(run: "systemctl reload electd")"
            )
        case .idleFence:
            .fault(
                .unitBadFence,
                "Fence= never kills \(unit), because it applies only after a failed demotion, and "
                    + "no leader unit promotes a service",
                remedy:
                    "give the unit that promotes it Type=oneshot, RemainAfterExit=yes and ExecStop="
            )
        case .unordered:
            .fault(
                .unitMountOrder,
                "\(words.joined(separator: ", ")) can start without \(unit), and may then write to "
                    + "the local disk under the mount point",
                remedy:
                    "attach them and the mount to the target directly; if they are attached, run "
                    + "\(command: "systemctl edit") for each, and add After=\(unit) and "
                    + "AssertPathIsMountPoint=\(unit.mountPoint) to [Unit], or Before=\(unit) if it provides the disk"
            )
        case .trigger:
            .fault(
                .unitTrigger,
                "\(unit) is active on every host, and fails where \(words.first ?? "") may not start",
                remedy: addition(to: words.last)
            )
        case .unattachedDisk:
            .fault(
                .unitOutside,
                "\(detail) needs \(unit), which is not a leader unit, so it stays mounted on each "
                    + "former leader, and that corrupts a shared disk",
                remedy: diskRemedies
            )
        case .outside where words.count > 1:
            .remark(
                .unitOutside,
                "\(words[0]) needs \(unit), which stays mounted on every host, because it is also "
                    + "needed by \(words.dropFirst().joined(separator: ", "))",
                remedy:
                    "that is right if each host has its own disk; if they share one, remove that need, and "
                    + addition(to: Instance.current.target(.leader).text)
            )
        case .outside:
            .remark(
                .unitOutside,
                "\(detail) needs \(unit), which is not a leader unit and can be active on every "
                    + "host",
                remedy:
                    "if only the leader needs it, \(addition(to: Instance.current.target(.leader).text))"
            )
        case .repeats:
            .remark(
                .unitTimerRepeats,
                "\(unit) has \(detail), so each new leader can repeat its last run",
                remedy:
                    "make the job safe to repeat; see Timers in electd-switch(8) and SCHEDULED JOBS in "
                    + "electd-recipes(7)"
            )
        case .dropsRun:
            .remark(
                .unitTimerDropsRun,
                "\(unit) has RandomizedDelaySec= without Persistent=, so a run is lost if the leader changes during its delay",
                remedy:
                    "run \(command: "systemctl edit \(unit)"), and add Persistent=true to [Timer]"
            )
        case .staysDown:
            .remark(
                .unitNoRestart,
                "\(unit) restarts only after a failure, so if a plain 'kill' makes it exit with status 0, "
                    + "it stays down and the job does not move",
                remedy:
                    "run \(command: "systemctl edit \(unit)"), and add Restart=always to [Service]"
            )
        case .neverFires:
            .fault(
                .unitTimerIdle,
                "\(unit) counts from the last run on the same host, so it never fires on a new leader",
                remedy: "run \(command: "systemctl edit \(unit)"), and add OnActiveSec= to [Timer]"
            )
        case .unfenced:
            .remark(
                .unitNoFence,
                "only its stop command undoes \(unit); if that command fails or is late in a "
                    + "failover, two hosts can act as the primary",
                remedy:
                    "if it promotes a service, make sure that the service always starts as a replica; then "
                    + "give it Restart=always, and name it in PartOf= of \(unit)"
            )
        case .mount:
            .remark(
                .unitMount,
                "if \(unit) is a shared disk, it can be corrupted: after a lost lease this host may still write "
                    + "to it while the next leader has mounted it",
                remedy: "use storage that can lock the old leader out; see DATA in electd-limits(7)"
            )
        case .failedRun:
            .fault(
                .unitRunFailed,
                "the last run of \(unit) has failed (\(detail)), and is not repeated before its timer fires again",
                remedy:
                    "read \(command: "journalctl -u \(unit)"), then repeat the run with \(command: "systemctl start \(unit)")"
            )
        case .unwatched:
            .remark(
                .unitNoMainProcess,
                "the main process of \(unit) is unknown, so its death goes unnoticed while one of its children lives",
                remedy:
                    "run \(command: "systemctl edit \(unit)"), and add PIDFile=, RemainAfterExit=no and KillMode=control-group to [Service]"
            )
        case .linkOnly:
            .remark(
                .unitLinkOnly,
                "only a link puts \(unit) into \(detail); if a package's upgrade removes the link, the unit runs on every host",
                remedy: addition(to: words.last)
            )
        case .alsoEnabled:
            .remark(
                .unitAlsoEnabled,
                "\(unit) is also enabled in \(words.first ?? ""), so without electd it starts on every host",
                remedy:
                    "remove \(words.first ?? "") from its WantedBy=, and run \(command: "systemctl reenable \(unit)")"
            )
        case .notEnabled:
            .remark(
                .unitNotEnabled,
                "\(unit) is not enabled on this host, so electd does not start it here",
                remedy: "run \(command: "systemctl enable \(unit)")"
            )
        }
    }

    private var absence: String {
        switch statement {
        case .stoppedWith(let other):
            "\(unit) is down until \(other), which was stopped, runs again"
        case .unobserved:
            "\(unit) ended while electd-switch was away, perhaps on purpose, so it was not restarted"
        case .frozen: "\(unit) is frozen"
        default: "\(unit) is \(words.joined(separator: ": "))"
        }
    }

    /// The command takes the mount point, because `ExecStartPre=` would undo the escapes in a name.
    private var diskRemedies: String {
        [
            "if the hosts share the disk, \(addition(to: Instance.current.target(.leader).text))",
            "if a service on every host uses it, give that service RequiresMountsFor=\(unit.mountPoint)",
            "if each host has its own, mount it at boot with nofail (remove noauto, or enable the mount unit), "
                + "or replace the dependency by ExecStartPre=+systemctl start \(unit.mountPoint)",
            "then run \(command: "systemctl daemon-reload")",
        ].joined(separator: "; ")
    }

    private func addition(to target: String?) -> String {
        "run \(command: "systemctl edit \(target ?? "")") and add Wants=\(unit) to [Unit]"
    }

    private var words: [String] { detail.split(separator: " ").map(String.init) }
}

extension UnitReport {
    fileprivate func members(_ role: UnitRole) -> [UnitName] {
        all(.member).map(\.unit).filter { $0.role == role }
    }

    /// The lines about units that `electctl status` prints.
    package func page(_ paint: TerminalColours) -> [String] {
        let running = all(.running).map(\.unit).joined(separator: " ")
        let others = all(
            .starting,
            .missing,
            .stopping,
            .stray,
            .undemoted,
            .stuck,
            .failedRun
        )
        return (running.isEmpty ? [] : ["Units    \(running)"])
            + others.compactMap { line in
                line.finding.map {
                    "Job      \($0.isFault ? paint.bad($0.message) : $0.message); see \(command: "journalctl -u \(line.unit)")"
                }
            }
    }
}

extension Problem {
    package static func noInstance(_ instance: Instance) -> Problem {
        .fault(
            .unitNoInstance,
            "the units of \(instance.target(.leader)) cannot start, because this host has no instance \(instance)",
            remedy:
                "run \(command: "electctl --instance \(instance) join"), or detach the units that "
                + "\(command: "systemctl list-dependencies \(instance.target(.leader))") shows"
        )
    }
}

/// The leader and follower units of this host, as systemd and electd-switch report them.
struct UnitSnapshot {
    /// The leader units.
    var units: [String]
    var hasFollowerUnits: Bool = false
    var report: UnitReport
    var switchState: ActiveState
    var isHelperMasked: Bool = false
    /// `Id=` and `TimeoutStopUSec=` of units without a guard, as systemctl(1) prints them.
    var unguarded = ""
    var stopGuard: TimeSpan
    var missingInstances: [Instance] = []
    /// The reports of the other clusters of this host.
    var neighbours: [(instance: Instance, report: UnitReport)] = []

    /// Finds an instance with a service and no virtual IP, while this cluster has the opposite.
    /// `systemctl enable` causes this, since it attaches every address to the default cluster. It is
    /// only a remark, because an address may rightly be alone, as in front of a proxy on every host.
    private var addressesApart: [Problem] {
        guard report.members(.service).isEmpty, let address = report.members(.virtualIP).first
        else { return [] }
        return neighbours.compactMap { instance, other in
            guard other.members(.virtualIP).isEmpty, let service = other.members(.service).first
            else { return nil }
            return .remark(
                .unitAddressApart,
                "\(address) belongs to a cluster without a service, while \(service) of the cluster "
                    + "\(instance) has no virtual IP, so the two can be on different hosts",
                remedy:
                    "if they belong together, run \(command: "systemctl disable --now \(address)") on each host, and "
                    + "list that unit only in Wants= of \(instance.target(.leader))"
            )
        }
    }

    func examined() -> Examination {
        var findings = report.lines.compactMap(\.finding)
        findings += missingInstances.map(Problem.noInstance) + addressesApart
        if switchState != .active, !units.isEmpty || hasFollowerUnits {
            let side: Side = units.isEmpty ? .follower : .leader
            let unmask: String =
                isHelperMasked ? "\(command: ServiceSnapshot.unmaskHelpers) and " : ""
            // A gate only blocks starts, so a service that ran before it was attached still runs
            // on each host that lacks the helpers.
            findings.addFault(
                .unitCompanion,
                "\(Instance.current.unit(.electdSwitch)) is \(switchState), so \(side) units are neither "
                    + "started nor stopped on this host",
                remedy: "on every host, beginning with the leader, run \(unmask)"
                    + "\(command: ServiceSnapshot.enableHelpers)"
            )
        }
        // Only the guard kills a unit in time if electd-switch hangs.
        for part in unguarded.split(separator: "\n\n").map(String.init) {
            guard let unit = HostProbe.value("Id", in: part),
                let timeout = HostProbe.value("TimeoutStopUSec", in: part)
            else { continue }
            // A timeout that cannot be parsed is `infinity`, which is also too long.
            if (try? TimeSpan(timeSpan: timeout)).map({ $0 > stopGuard }) ?? true {
                findings.addFault(
                    .unitSlowToStop,
                    "\(Instance.current.unit(.guard)) does not run, so \(unit) may still run when another host leads: it may "
                        + "take \(timeout) to stop, but the lease ends \(stopGuard.exactText) after that begins",
                    remedy: ServiceSnapshot.startHelpers
                )
            }
        }
        return Examination("units", summary: summary, findings)
    }

    private var summary: String {
        guard units.isEmpty else { return units.joined(separator: " ") }
        let none: String = "this host has no leader units"
        guard switchState != .active, !hasFollowerUnits else { return none }
        // systemd forgets a unit as soon as it has skipped its start, so this cannot be a finding.
        return "\(none); if a script starts one, run \(command: ServiceSnapshot.enableHelpers)"
    }

    private static func state(of service: Instance.Service) -> ActiveState? {
        HostProbe.property("ActiveState", of: Instance.current.unit(service))?.first
            .map { ActiveState($0) }
    }

    /// Reads this host's units; nil if there is no systemctl(1) or no leader target.
    static func here(runtime: String, stopGuard: TimeSpan) -> UnitSnapshot? {
        let target = Instance.current.target(.leader)
        let followerTarget: UnitName = Instance.current.target(.follower)
        guard let members = HostProbe.property("ConsistsOf", of: target.text),
            let followers = HostProbe.property("ConsistsOf", of: followerTarget.text),
            let switchState = state(of: .electdSwitch)
        else { return nil }
        let report = UnitReport(runtime: runtime)
        let running = report.all(.running).map(\.unit.text)

        let units = Set(members + running).sorted()
        var snapshot = UnitSnapshot(
            units: units,
            hasFollowerUnits: !followers.isEmpty,
            report: report,
            switchState: switchState,
            stopGuard: stopGuard
        )
        snapshot.isHelperMasked = switchState != .active && ServiceSnapshot.isHelperMasked
        // Missing instances concern the whole host, so report them only with the first cluster.
        if Instance.current == Instance.local.first { snapshot.missingInstances = Instance.missing }
        snapshot.neighbours = Instance.local.filter { $0 != .current }.map {
            ($0, UnitReport(runtime: $0.runtimeDirectory))
        }
        if switchState == .active, !units.isEmpty,
            state(of: .guard) != .active
        {
            // The "--" keeps a unit name from acting as an option. The names are untrusted, because
            // the unprivileged daemon says where the report is.
            let question = ["systemctl", "show", "-p", "Id", "-p", "TimeoutStopUSec", "--"]
            snapshot.unguarded = HostProbe.program(question + units) ?? ""
        }
        return snapshot
    }
}
