// SPDX-License-Identifier: Apache-2.0

import Glibc
import JobRules
import JobTypes
import Linux

/// Finds work that the leader's units have started outside their control groups, where killing the
/// unit does not reach it. There are four kinds of evidence:
///
/// - The unit's main process is in a scope; see `MainProcessWatch`.
/// - A scope consists of children of the unit's processes, as after `podman run` or `su`. A container,
///   or one of the `SuSessions`, is ended with the unit, but is reported too, because electd cannot
///   supervise it. Any other scope may be somebody's login session.
/// - A process of the unit is a client that has asked an engine such as Docker to run a container.
/// - A container appeared while a oneshot was starting, as with `docker compose up -d` in a script. So
///   did a session whose `su` has exited too soon to be seen; such a unit may also be forking.
struct EscapeWatch {
    /// The unit that has created a scope. If `isProved` is false, the only evidence is that the
    /// scope appeared while the unit was starting.
    private struct Origin {
        var unit: UnitName
        var isProved: Bool
    }

    private(set) var lines: [UnitReport.Line] = []
    /// The scopes that were examined already; nil for those that are harmless.
    private var scopes: [UnitName: Origin?] = [:]
    /// The scopes that have appeared since, each with the time, and the units that were starting then.
    private var newScopes: [UnitName: (at: Instant, starting: Set<UnitName>)] = [:]
    private var mainProcesses = MainProcessWatch()
    private var pollAt = Instant.zero

    private static let pollInterval = TimeSpan.seconds(5)
    /// How long logind may need to notice that su has exited. A new session is not harmless before that.
    private static let logindDelay = TimeSpan.seconds(2)
    // Other users decide how many scopes and processes there are. These limits keep them from
    // delaying a failover, or from running electd-switch into its watchdog.
    private static let timeForOldScopes = TimeSpan.milliseconds(50)
    private static let processesOfScope = 256
    private static let samplesOfContainer = 8
    private static let engineClients = 32
    private static let commandLineBytes = 16384

    /// Returns the containers, sessions and processes that must end with their units.
    mutating func update(_ seen: Observation, systemd: inout UnitWatch, at now: Instant)
        -> EscapedWork
    {
        var escapedWork = seen.files.escapedWork
        let isNeeded = seen.files.listed != nil || !lines.isEmpty || escapedWork != EscapedWork()
        // This cannot wait for the states of the units. If su starts a daemon, it exits soon, and
        // then nothing links the session to its unit.
        for (scope, starting) in systemd.drainNewScopes() where isNeeded {
            newScopes[scope] = (now, starting)
            scopes.removeValue(forKey: scope)
            escapedWork.owners[scope] = Self.owner(ofSession: scope, seen, &systemd)
        }
        guard seen.isCurrent, isNeeded,
            pollAt <= now || !newScopes.isEmpty || mainProcesses.hasNewProcess(seen)
        else { return escapedWork }
        pollAt = now + Self.pollInterval
        let owners = ControlGroups(of: seen.all(.leader).filter(\.isService)).owners
        let present = ControlGroups.scopes
        scopes = scopes.filter { present.contains($0.key) }
        escapedWork.owners = escapedWork.owners.filter { present.contains($0.key) }
        escapedWork.moved = mainProcesses.update(seen, presentScopes: present)

        let deadline = Instant.now() + Self.timeForOldScopes
        for scope in present where scopes[scope] == nil {
            if newScopes[scope] == nil, .now() > deadline { continue }
            let starting = newScopes[scope]?.starting.filter { unit in
                let facts: UnitFacts = seen.set[unit]
                return (facts.isOneshot && facts.remainsAfterExit)
                    || (facts.isForking && scope.isLoginSession)
            }
            let suspect = starting?.intersection(seen.set.leader.units).min()
            let origin = Self.origin(of: scope, owners: owners, suspect: suspect)
            let isTooEarly: Bool =
                origin == nil && suspect != nil && scope.isLoginSession
                && now < (newScopes[scope]?.at ?? .zero) + Self.logindDelay
            if !isTooEarly { scopes.updateValue(origin, forKey: scope) }
            if let origin, origin.isProved, scope.isContainerScope {
                escapedWork.owners[scope] = origin.unit
            } else if escapedWork.owners[scope] == nil {
                escapedWork.owners[scope] = Self.owner(ofSession: scope, seen, &systemd)
            }
        }
        newScopes = newScopes.filter { present.contains($0.key) && scopes[$0.key] == nil }

        let sessions: [UnitName: UnitName] = escapedWork.owners.filter(\.key.isLoginSession)
        lines = findings(owners, except: Set(sessions.keys))
            .filter { seen.set[$0.key].cgroupEscapeCause == nil && !seen.set[$0.key].isPod }
            .sorted { $0.key < $1.key }.map { .init(.escapes, $0, $1) }
        // The run of a timer is no daemon, and its unit notices when it ends.
        lines += Set(sessions.values).filter { !seen.set.isScheduled($0) }.sorted().map {
            .init(.session, $0)
        }
        return escapedWork
    }

    /// The leader unit that has opened this session with su; nil for any other scope.
    private static func owner(
        ofSession scope: UnitName,
        _ seen: Observation,
        _ systemd: inout UnitWatch
    )
        -> UnitName?
    {
        guard scope.isLoginSession else { return nil }
        let group = ControlGroups(of: [scope])
        guard group.processes.count <= processesOfScope,
            let opener = SuSessions.opener(among: group.topProcesses)
        else { return nil }
        let services: [UnitName] = seen.all(.leader).filter(\.isService)
        // If su is the unit's own command, its parent is systemd.
        if opener.parent == 1 { return systemd.service(running: opener.process, among: services) }
        return ControlGroup.units(around: opener.parent).first(where: services.contains)
    }

    private func findings(_ owners: [pid_t: UnitName], except sessions: Set<UnitName>)
        -> [UnitName: String]
    {
        var findings = mainProcesses.scopes.filter { !sessions.contains($0.value) }
            .mapValues { "its main process has moved to \($0)" }
        for process in owners.keys.sorted().filter(Self.isEngine).prefix(Self.engineClients) {
            if let unit = owners[process], let cause = Self.container(startedBy: process) {
                findings[unit] = cause
            }
        }
        for case (let scope, let origin?) in scopes.sorted(by: { $0.key < $1.key })
        where !sessions.contains(scope) {
            let place = scope.isLoginSession ? "a login session" : scope.text
            findings[origin.unit] =
                origin.isProved ? place : "\(place), which began during its start"
        }
        return findings
    }

    private static func origin(of scope: UnitName, owners: [pid_t: UnitName], suspect: UnitName?)
        -> Origin?
    {
        let suspected: Origin? = suspect.flatMap { unit in
            scope.isContainerScope || SuSessions.isAbandoned(scope)
                ? Origin(unit: unit, isProved: false) : nil
        }
        guard !owners.isEmpty else { return suspected }
        let group = ControlGroups(of: [scope])
        if case let processes = group.processes, processes.count > processesOfScope {
            // Skip a large scope unless a sample shows that it is the job's own container, which
            // must be found at any size, or it could run on two hosts.
            let samples = scope.isContainerScope ? processes.prefix(samplesOfContainer) : []
            guard samples.flatMap(ancestors).contains(where: { owners[$0] != nil }) else {
                return suspected
            }
        }
        let parents = Set(group.topProcesses.map { owners[$0.parent] })
        // A unit owns a container only if it has started all of the top processes, because `podman
        // exec` also puts a child into somebody else's container.
        if parents.count == 1, let unit = parents.first ?? nil {
            return Origin(unit: unit, isProved: true)
        }
        if scope.isContainerScope { return suspected }
        return parents.compactMap { $0 }.min().map { Origin(unit: $0, isProved: true) }
            ?? suspected
    }

    private static func ancestors(of process: pid_t) -> some Sequence<pid_t> {
        sequence(first: process) { ProcessStatus(of: $0)?.parent }.prefix(processesOfScope)
    }

    /// Whether the process is a container tool such as docker. Its name is checked before its
    /// command line, because reading the command line of a stuck process can block.
    private static func isEngine(_ process: pid_t) -> Bool {
        contents(of: "/proc/\(process)/comm")?.words.first.map(EscapingCommand.engines.contains)
            ?? false
    }

    private static func container(startedBy process: pid_t) -> String? {
        // Ignore a truncated command line: the missing part may show that the command is harmless.
        guard let line = untrustedContents(of: "/proc/\(process)/cmdline", limit: commandLineBytes),
            line.utf8.count < commandLineBytes
        else { return nil }
        return EscapingCommand.container(startedBy: line.split(separator: "\0").map(String.init))
    }
}
