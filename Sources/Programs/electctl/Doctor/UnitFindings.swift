// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import JobRules
import Linux

/// Presents one line of the report of electd-switch as a finding.
struct ReportedUnit: Finding {
    private let kind: UnitReport.Kind
    private let unit: UnitName
    private let detail: String
    private let statement: UnitReport.Statement

    /// Returns nil if there is nothing to say about the line.
    init?(_ line: UnitReport.Line) {
        if [.target, .member, .running, .idle, .failing].contains(line.kind) { return nil }
        kind = line.kind
        unit = line.unit
        detail = line.detail
        statement = line.statement
    }

    var code: String {
        switch kind {
        case .target, .member, .failing, .running, .idle, .starting: "unit-starting"
        case .missing: "unit-not-running"
        case .stray, .inherited: "unit-stray"
        case .stopping: "unit-stopping"
        case .stuck: "unit-stuck"
        case .undemoted: "unit-not-demoted"
        case .vital, .link: "unit-vital"
        case .ungated: "unit-no-gate"
        case .escapes: "unit-escapes"
        case .bothTargets: "unit-both-targets"
        case .twoClusters: "unit-two-clusters"
        case .badFence, .idleFence: "unit-bad-fence"
        case .unordered: "unit-mount-order"
        case .trigger: "unit-trigger"
        case .outside: "unit-outside"
        case .repeats: "unit-timer-repeats"
        case .dropsRun: "unit-timer-drops-run"
        case .staysDown: "unit-no-restart"
        case .neverFires: "unit-timer-idle"
        case .unfenced: "unit-no-fence"
        case .mount: "unit-mount"
        case .failedRun: "unit-run-failed"
        case .unwatched: "unit-no-main-process"
        case .linkOnly: "unit-link-only"
        case .alsoEnabled: "unit-also-enabled"
        case .notEnabled: "unit-not-enabled"
        }
    }

    var isFault: Bool {
        switch kind {
        case .missing, .stray, .inherited, .undemoted, .vital, .ungated, .escapes, .bothTargets,
            .twoClusters,
            .badFence, .idleFence, .unordered, .link, .trigger, .stuck, .failedRun, .neverFires:
            true
        case .target, .member, .failing, .running, .idle, .starting, .stopping, .outside, .repeats,
            .unfenced, .mount, .dropsRun, .staysDown,
            .alsoEnabled, .notEnabled, .unwatched, .linkOnly:
            false
        }
    }

    var message: String {
        switch kind {
        case .target, .member, .failing, .running, .idle, .starting: "\(unit) is \(kind.rawValue)"
        case .missing: absence
        case .failedRun:
            "the last run of \(unit) has failed (\(detail)), and is not repeated before its timer fires again"
        case .unwatched:
            "the main process of \(unit) is unknown, so its death goes unnoticed while one of its children lives"
        case .linkOnly:
            "only a link puts \(unit) into \(detail); if a package's upgrade removes the link, the unit runs on every host"
        case .stray: "\(unit) must not run on this host, and has not stopped (\(detail))"
        case .inherited:
            "\(unit) belongs to the leader (\(detail)), and has run here since before the upgrade"
        case .stuck: "\(unit) cannot end, because \(detail)"
        case .stopping: "the hand-over waits for \(unit), which \(detail)"
        case .undemoted:
            "the stop command of \(unit) has not succeeded, so this host may still act as the primary"
        case .vital: "this host needs \(unit), so electd does not keep it to one host (\(detail))"
        case .link:
            "\(unit) may carry the network of this host, so it runs on every host (\(detail))"
        case .trigger:
            "\(unit) is active on every host, and fails where \(words.first ?? "") may not start"
        case .ungated:
            "\(unit) lacks the start condition that electd adds to leader units, so it can "
                + "start on any host"
        case .escapes:
            EscapingCommand.warning(unit, cause: detail)
        case .bothTargets: "\(unit) belongs to the leader and to the followers, so it never starts"
        case .twoClusters:
            "\(unit) belongs to two clusters, so it runs only while both choose the same host: \(detail)"
        case .badFence: "Fence= has no effect on \(unit), which \(detail)"
        case .idleFence:
            "Fence= never kills \(unit), because it applies only after a failed demotion, and "
                + "no leader unit promotes a service"
        case .unordered:
            "\(words.joined(separator: ", ")) can start without \(unit), and may then write to "
                + "the local disk under the mount point"
        case .outside:
            "\(detail) needs \(unit), which is not a leader unit and can be active on every "
                + "host"
        case .repeats: "\(unit) has \(detail), so each new leader can repeat its last run"
        case .dropsRun:
            "\(unit) has RandomizedDelaySec= without Persistent=, so a run is lost if the leader changes during its delay"
        case .staysDown:
            "\(unit) restarts only after a failure, so if a plain 'kill' makes it exit with status 0, "
                + "it stays down and the job does not move"
        case .neverFires:
            "\(unit) counts from the last run on the same host, so it never fires on a new leader"
        case .unfenced:
            "only its stop command undoes \(unit); if that command fails or is late in a "
                + "failover, two hosts can act as the primary"
        case .mount:
            "if \(unit) is a shared disk, it can be corrupted: after a lost lease this host may still write "
                + "to it while the next leader has mounted it"
        case .alsoEnabled:
            "\(unit) is also enabled in \(words.first ?? ""), so without electd it starts on every host"
        case .notEnabled: "\(unit) is not enabled on this host, so electd does not start it here"
        }
    }

    var remedy: String {
        switch kind {
        case .target, .member, .failing, .running, .idle, .starting, .missing, .stopping, .stray:
            "run 'systemctl status \(unit)'"
        case .stuck: JobState.stuckAdvice
        case .inherited: "run 'systemctl stop \(unit)', or remove that dependency"
        case .undemoted:
            "demote the service by hand, run 'rm \(Instance.current.path(of: .undo))/\(unit).*', and set Fence="
        case .vital where unit.isMount:
            "if only the leader needs it, add noauto in /etc/fstab and run 'systemctl daemon-reload'"
        case .vital:
            "remove one of these dependencies; to take the unit out of the target, run "
                + "'rm /etc/systemd/system/\(words.first ?? "").wants/\(words.dropFirst(2).first ?? unit.text)' "
                + "and 'systemctl daemon-reload'"
        case .link:
            "if only one host needs it, \(addition(to: words.first)); otherwise remove one of these dependencies"
        case .ungated: "run 'systemctl daemon-reload', and see 'journalctl -u electd-switch'"
        case .escapes:
            "run 'systemctl edit \(unit)'; \(EscapingCommand.advice)"
        case .bothTargets:
            "run 'systemctl list-dependencies --reverse \(unit)', and remove it from one target"
        case .twoClusters:
            "remove a dependency from one of these chains, or put units that need each other into one cluster"
        case .badFence:
            "in Fence=, name the service that runs the primary's processes, then run "
                + "'systemctl restart electd-switch'"
        case .idleFence:
            "give the unit that promotes it Type=oneshot, RemainAfterExit=yes and ExecStop="
        case .unordered:
            "run 'systemctl edit' for each, and add RequiresMountsFor= with the mount point to [Unit]; "
                + "a service that provides the disk gets Before=\(unit) instead"
        case .outside:
            "if only the leader needs it, \(addition(to: Instance.current.target(.leader).text))"
        case .repeats:
            "make the job safe to repeat; see Timers in electd-switch(8) and SCHEDULED JOBS in "
                + "electd-limits(7)"
        case .dropsRun: "run 'systemctl edit \(unit)', and add Persistent=true to [Timer]"
        case .staysDown: "run 'systemctl edit \(unit)', and add Restart=always to [Service]"
        case .neverFires: "run 'systemctl edit \(unit)', and add OnActiveSec= to [Timer]"
        case .unfenced: "if it promotes a service, name that service in Fence= in electd.conf"
        case .mount: "use storage that can lock the old leader out; see DATA in electd-limits(7)"
        case .alsoEnabled:
            "remove \(words.first ?? "") from its WantedBy=, and run 'systemctl reenable \(unit)'"
        case .linkOnly, .trigger: addition(to: words.last)
        case .failedRun:
            "read 'journalctl -u \(unit)', then repeat the run with 'systemctl start \(unit)'"
        case .unwatched:
            "run 'systemctl edit \(unit)', and add PIDFile=, RemainAfterExit=no and KillMode=control-group to [Service]"
        case .notEnabled: "run 'systemctl enable \(unit)'"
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

    private func addition(to target: String?) -> String {
        "run 'systemctl edit \(target ?? "")' and add Wants=\(unit) to [Unit]"
    }

    private var words: [String] { detail.split(separator: " ").map(String.init) }
}

extension UnitReport {
    /// Reads the report of electd-switch. It is empty if electd-switch does not run, because the
    /// file may then be outdated.
    init(runtime: String) {
        let switchPID = HostProbe.file(SwitchFile.pid.path(runtime: runtime)).flatMap {
            SwitchProcess(text: $0).id
        }
        let isAlive = switchPID.map(ProcessStatus.exists) ?? false
        let bytes = try? File.contents(SwitchFile.report.path(runtime: runtime), limit: 1 << 20)
        self.init(text: isAlive ? String(decoding: bytes ?? [], as: UTF8.self) : "")
    }

    init(besideSocket socket: String) {
        self.init(runtime: String(socket[..<(socket.lastIndex(of: "/") ?? socket.endIndex)]))
    }

    fileprivate func members(_ role: UnitRole) -> [UnitName] {
        all(.member).map(\.unit).filter { $0.role == role }
    }

    /// The lines about units that `electctl status` prints.
    func page(_ paint: TerminalColours) -> [String] {
        let running = all(.running).map(\.unit).joined(separator: " ")
        let others = all(
            .starting,
            .missing,
            .stopping,
            .stray,
            .inherited,
            .undemoted,
            .stuck,
            .failedRun
        )
        return (running.isEmpty ? [] : ["Units    \(running)"])
            + others.compactMap { line in
                ReportedUnit(line).map {
                    "Job      \($0.isFault ? paint.bad($0.message) : $0.message); see 'journalctl -u \(line.unit)'"
                }
            }
    }
}

/// A problem of the leader units that the report of electd-switch does not show by itself.
enum UnitFinding: Finding, Equatable {
    case switchInactive(state: ActiveState)
    /// The guard does not run. Only the guard kills a unit in time if electd-switch hangs.
    case slowToStop(unit: String, timeout: String, stopGuard: Span)
    case noInstance(Instance)
    /// This cluster has a virtual IP and no service, while an instance has a service and no virtual
    /// IP. `systemctl enable` causes this, since it attaches every address to the default cluster.
    case addressApart(UnitName, from: UnitName, in: Instance)

    var code: String {
        switch self {
        case .switchInactive: "unit-companion"
        case .slowToStop: "unit-slow-to-stop"
        case .noInstance: "unit-no-instance"
        case .addressApart: "unit-address-apart"
        }
    }

    /// An address may rightly be alone, for example in front of a proxy that runs on every host.
    var isFault: Bool { if case .addressApart = self { false } else { true } }

    var message: String {
        switch self {
        case .switchInactive(let state):
            "\(Instance.current.unit(.electdSwitch)) is \(state), so leader units cannot start on this host"
        case .slowToStop(let unit, let timeout, let stopGuard):
            "\(Instance.current.unit(.guard)) does not run, so \(unit) may still run when another host leads: it may "
                + "take \(timeout) to stop, but the lease ends \(stopGuard.exactText) after that begins"
        case .noInstance(let instance):
            "the units of \(instance.target(.leader)) cannot start, because this host has no instance \(instance)"
        case .addressApart(let address, let service, let instance):
            "\(address) belongs to a cluster without a service, while \(service) of the cluster "
                + "\(instance) has no virtual IP, so the two can be on different hosts"
        }
    }

    var remedy: String {
        switch self {
        case .switchInactive: "run 'systemctl enable --now electd-switch'"
        case .slowToStop: "run 'systemctl start electd-guard'"
        case .noInstance(let instance):
            "run 'electctl --instance \(instance) join', or detach the units that 'systemctl "
                + "list-dependencies \(instance.target(.leader))' shows"
        case .addressApart(let address, _, let instance):
            "if they belong together, run 'systemctl disable --now \(address)' on each host, and "
                + "list that unit only in Wants= of \(instance.target(.leader))"
        }
    }
}

/// The leader units of this host, as systemd and electd-switch report them.
struct UnitSnapshot {
    var units: [String]
    var report: UnitReport
    var switchState: ActiveState
    /// `Id=` and `TimeoutStopUSec=` of units without a guard, as systemctl(1) prints them.
    var unguarded = ""
    var stopGuard: Span
    var missingInstances: [Instance] = []
    /// The reports of the other clusters of this host.
    var neighbours: [(instance: Instance, report: UnitReport)] = []

    private var addressesApart: [UnitFinding] {
        guard report.members(.service).isEmpty, let address = report.members(.virtualIP).first
        else { return [] }
        return neighbours.compactMap { instance, other in
            guard other.members(.virtualIP).isEmpty else { return nil }
            return other.members(.service).first.map {
                .addressApart(address, from: $0, in: instance)
            }
        }
    }

    func examined() -> Examination {
        var findings = missingInstances.map(UnitFinding.noInstance) + addressesApart
        if switchState != .active, !units.isEmpty {
            findings.append(.switchInactive(state: switchState))
        }
        for part in unguarded.split(separator: "\n\n").map(String.init) {
            guard let unit = HostProbe.value("Id", in: part, "="),
                let timeout = HostProbe.value("TimeoutStopUSec", in: part, "=")
            else { continue }
            // A timeout that cannot be parsed is `infinity`, which is also too long.
            if (try? Span(timeSpan: timeout)).map({ $0 > stopGuard }) ?? true {
                findings.append(.slowToStop(unit: unit, timeout: timeout, stopGuard: stopGuard))
            }
        }
        let reported: [any Finding] = report.lines.compactMap { ReportedUnit($0) }
        let summary = units.isEmpty ? "this host has no leader units" : units.joined(separator: " ")
        return Examination("units", summary: summary, reported + findings)
    }

    private static func state(of service: Instance.Service) -> ActiveState? {
        HostProbe.property("ActiveState", of: Instance.current.unit(service))?.first
            .map { ActiveState($0) }
    }

    /// Reads this host's units; nil if there is no systemctl(1) or no leader target.
    static func here(runtime: String, stopGuard: Span) -> UnitSnapshot? {
        let target = Instance.current.target(.leader)
        guard let members = HostProbe.property("ConsistsOf", of: target.text),
            let switchState = state(of: .electdSwitch)
        else { return nil }
        let report = UnitReport(runtime: runtime)
        let running = report.all(.running).map(\.unit.text)

        let units = Set(members + running).sorted()
        var snapshot = UnitSnapshot(
            units: units,
            report: report,
            switchState: switchState,
            stopGuard: stopGuard
        )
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
