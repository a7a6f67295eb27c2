// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import JobRules
import Linux

/// Checks everything that a lease depends on. If electd does not run, the doctor checks what it
/// needs to start.
package struct DoctorCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Look for problems on this host and in its cluster, and explain how to fix them.",
        discussion: """
            Exit status: 0 no fault; 1 a fault; 5 this user may not query electd; 69 electd cannot be \
            reached, so only this host was checked. Run it as root to check more.
            """
    )

    @OptionGroup var socket: SocketOption
    @OptionGroup var configuration: ConfigurationOption
    @Flag(help: "Print the findings as JSON.") var json = false

    package init() {}

    package func run() throws {
        let path = try socketPath()
        let report: DoctorReport
        var failure: ClientError?
        do throws(ClientError) {
            let snapshot = try DaemonSnapshot(asking: path)
            report = DoctorReport(read(snapshot.setup?.configuration, of: path), snapshot)
        } catch {
            report =
                isInNoCluster(error)
                ? .withoutCluster : DoctorReport(withoutDaemon: read(nil, of: path), error)
            failure = error
        }
        if json {
            standardOutput(report.json)
        } else {
            standardOutput(page: report.page(TerminalColours(isOn: wantsColour())))
        }
        if let failure { throw Failure(failure.exitCode) }
        if report.faults > 0 { throw Failure(.failure) }
    }

    /// Whether the service does not answer only because this host has no cluster to be in.
    private func isInNoCluster(_ error: ClientError) -> Bool {
        configuration.isDefault && error.socketWithoutDaemon == Instance.current.socket
            && (try? SetupFiles(path: nil))?.isInNoCluster == true
    }

    /// The socket of the daemon to examine. Without `--socket`, it follows from `--config`.
    private func socketPath() throws(Failure) -> String {
        guard let file = configuration.config, let named = try? Configuration(readingFrom: file),
            named.isForeign(socket: socket.path)
        else { return socket.path }
        guard let other = socket.socket else { return named.socket }
        throw Failure(.usage, "\(other) is not the socket of \(file): leave one of them out")
    }

    /// Reads the file of `--config`, or else the file `used` by the daemon, or else the default.
    private func read(_ used: String?, of socket: String) -> Result<
        Configuration, ConfigurationError
    > {
        Result { () throws(ConfigurationError) in
            let path = configuration.config ?? used
            let found = try Configuration(readingFrom: path)
            guard path == nil, found.isForeign(socket: socket) else { return found }
            throw ConfigurationError(
                file: Configuration.defaultPath,
                "it does not belong to \(socket): name the file of that daemon with --config"
            )
        }
    }
}

/// Everything that the doctor asks a running daemon, including a fresh probe of all members.
struct DaemonSnapshot {
    let hosts: [MeasuredHost]
    let status: Status
    private(set) var diagnosis: Diagnosis
    let timing: TimingReply
    let setup: Setup?

    init(asking socket: String) throws(ClientError) {
        let daemon = LocalDaemon(at: socket)
        // Measuring takes over a second, so do it first. Otherwise the status would be outdated.
        var measured = try daemon.measure()
        if Self.lacksPath(measured.hosts, of: try daemon.status().members) {
            measured = try daemon.measure()
        }
        hosts = measured.hosts
        setup = measured.setup
        status = try daemon.status()
        diagnosis = Diagnosis(of: status, at: .now())
        timing = try daemon.read { electd throws(ClientError) in try electd.timing() }
        diagnosis.addBrokenPaths(in: status, foundBy: hosts)
        diagnosis.addSecondCopies(among: status.unattachedUnits) { unit in
            guard let state = HostProbe.property("ActiveState", of: unit)?.first else {
                return false
            }
            return !ActiveState(state).isDown
        }
    }

    /// Whether running members have not reached each other, so that measuring again is worthwhile.
    /// One may have just joined or restarted, and observers connect to each other only on demand.
    static func lacksPath(_ hosts: [MeasuredHost], of members: [Member]) -> Bool {
        let running = Set(members.filter(\.condition.answers).map(\.name))
        return hosts.contains { host in
            running.contains(host.name) && !running.isSubset(of: host.ways.map(\.to) + [host.name])
        }
    }
}

extension DoctorReport {
    init(_ file: Result<Configuration, ConfigurationError>, _ snapshot: DaemonSnapshot) {
        let configuration = try? file.get()
        let status = snapshot.status
        let timing = snapshot.timing
        let setup = snapshot.setup
        let keyFile = setup != nil || configuration != nil ? KeyFile(setup, configuration) : nil
        // Members do not answer the probes of a host that is not one of them, which would look like
        // a broken network.
        let isOutsider =
            [.notMember, .otherCluster].contains(status.noLeaderCause) || status.awaitsReadmission
        let paths: PathSnapshot = Self.paths(snapshot, configuration)
        var all: [Examination?] = [
            examine(file, status: status),
            keyFile.map { KeySnapshot(reading: $0, state: setup?.stateDirectory).examined() },
            examine(rotationOf: status),
            examine(leaderOf: status, setup),
            Self.addresses(status, setup, configuration),
            isOutsider ? nil : paths.examined(),
            ClockSnapshot.here(snapshot.hosts).examined(),
            TimingSnapshot(
                lease: timing.lease,
                heartbeat: timing.heartbeat,
                measured: timing.measured
            ).examined(),
            examine(versions: snapshot.hosts, daemon: status.version, program: Release.version),
            examine(jobOf: status),
            examine(locksOf: status),
            examine(readinessOf: status, setup, configuration),
            timing.examineRenewals(stopGuard: configuration?.stopGuard),
            setup.map { examine(filesOf: $0) },
        ]
        let state = setup?.stateDirectory ?? configuration?.stateDirectory
        let runtime = setup?.runtimeDirectory ?? configuration?.runtimeDirectory
        let isMainUnit = [nil, Instance.current.runtimeDirectory].contains(runtime)
        let daemon = Self.process(state, isMainUnit: isMainUnit)
        all += [
            daemon.flatMap { ProcessSnapshot(of: $0) }?.examined(),
            MemorySnapshot.here(daemon: daemon, isMainUnit: isMainUnit).examined(),
            UnitSnapshot.here(
                runtime: runtime ?? Instance.current.runtimeDirectory,
                stopGuard: configuration?.stopGuard ?? .milliseconds(timing.lease / 3)
            )?.examined(),
        ]
        examinations = all.compactMap(\.self)
        add(paths.explainFailedJoin(status, at: configuration?.join ?? []), to: "ways")
        add(ServiceSnapshot.here(runtime: runtime, isMember: !isOutsider).findings, to: "units")
        add(snapshot.diagnosis)
    }

    private static func addresses(
        _ status: Status,
        _ setup: Setup?,
        _ configuration: Configuration?
    ) -> Examination {
        var snapshot = AddressSnapshot(
            members: status.members,
            selfName: status.selfName,
            configured: configuration?.addresses.map(\.description) ?? [],
            listen: configuration?.listen.map(\.description) ?? []
        )
        snapshot.lookUpNames()
        snapshot.outdated = setup?.outdated ?? []
        snapshot.findAbsentAddresses()
        if status.answer.role != .leader {
            snapshot.findVirtualIPs(
                runtime: setup?.runtimeDirectory ?? configuration?.runtimeDirectory
            )
        }
        var examination = snapshot.examined()
        let listen = setup?.listen.compactMap { try? Endpoint($0) } ?? configuration?.listen ?? []
        let stored = status.members.first { $0.name == status.selfName }?.addresses ?? []
        let own = (configuration?.addresses ?? []) + stored.compactMap { try? Endpoint($0) }
        // This is only a remark, because other rules may admit the members, for example by address.
        for port in ClosedPort.all(listeningOn: listen, reachedAt: own) {
            examination.findings.addRemark(.firewallPort, port.message, remedy: port.remedy)
        }
        return examination
    }

    private static func paths(
        _ snapshot: DaemonSnapshot,
        _ configuration: Configuration?
    ) -> PathSnapshot {
        let outdated = snapshot.setup?.outdated ?? []
        // The diagnosis explains why these hosts do not answer, and the network is not to blame.
        let explained =
            snapshot.status.applicants + snapshot.status.withoutState
            + snapshot.status.inOtherCluster
        var hosts = snapshot.hosts.filter { !explained.contains($0.name) }
        // The decree numbers of two clusters cannot be compared.
        if !snapshot.status.inOtherCluster.isEmpty {
            for index in hosts.indices { hosts[index].missingDecree = nil }
        }
        return PathSnapshot(
            selfName: snapshot.status.selfName,
            hosts: hosts,
            lease: snapshot.timing.lease,
            members: snapshot.status.members,
            withOtherKey: snapshot.status.withOtherKey,
            stopped: snapshot.status.stopped,
            keptByRecovery: snapshot.status.keptByRecovery,
            unwritable: snapshot.status.unwritable,
            own: snapshot.setup?.own.filter { !outdated.contains($0.address) } ?? [],
            port: snapshot.setup?.listen.lazy.compactMap { try? Endpoint($0).port }.first
                ?? configuration?.listen.first?.port ?? Endpoint.defaultPort,
            nft: { HostProbe.program(["nft"] + $0) }
        )
    }

    /// The report for a host in no cluster. The missing configuration, key and daemon are no faults
    /// of their own, because `create` and `join` provide them all.
    static var withoutCluster: DoctorReport {
        let finding: Problem = .fault(
            .daemonUnreachable,
            "electd is not running here: \(Instance.absence)",
            remedy: Instance.absenceRemedy
        )
        return DoctorReport(examinations: [
            Examination("configuration", summary: "not checked"),
            Examination("daemon", summary: "not set up", [finding]),
        ])
    }

    init(withoutDaemon file: Result<Configuration, ConfigurationError>, _ reason: ClientError) {
        examinations = [examine(file, status: nil)]
        guard let configuration = try? file.get() else {
            let state = StateSnapshot(path: "the state directory", daemon: reason)
            examinations.append(state.examined())
            return
        }
        examinations.append(KeySnapshot(reading: KeyFile(nil, configuration)).examined())
        var state = StateSnapshot(path: configuration.stateDirectory, daemon: reason)
        let sync = state.measure()
        // Only an explicit Name= can conflict. Without it, electd keeps the name stored on disk.
        if let name = state.name, name != configuration.nodeName,
            configuration.places[.nodeName] != nil
        {
            examinations[0].findings.append(.renamed(file: configuration.nodeName, running: name))
        }
        examinations.append(state.examined())
        var addresses = AddressSnapshot(
            members: [],
            selfName: configuration.nodeName,
            configured: [],
            listen: configuration.listen.map(\.description)
        )
        // Test the ports only if electd is surely stopped. It may be running and using them, even
        // though this user cannot query it.
        if state.holder == nil, !state.isHidden, reason.exitCode == .unreachable {
            addresses.tryListening(on: configuration.listen)
            addresses.findVirtualIPs(runtime: configuration.runtimeDirectory)
        }
        examinations.append(addresses.examined())
        examinations.append(
            TimingSnapshot(
                lease: UInt64(clamping: configuration.lease.wholeMilliseconds),
                heartbeat: UInt64(clamping: configuration.heartbeat.wholeMilliseconds),
                measured: sync.map { [$0] } ?? []
            ).examined()
        )
        let runtime: String = configuration.runtimeDirectory
        let isMember: Bool = state.name != nil && state.copy == nil
        add(ServiceSnapshot.here(runtime: runtime, isMember: isMember).findings, to: "units")
    }

    /// The process that has locked the state directory, or else the main process of the unit.
    private static func process(_ state: String?, isMainUnit: Bool) -> Int32? {
        if let path = state, let directory = try? Directory.open(path),
            let holder = directory.lockHolder()
        {
            return holder
        }
        return isMainUnit ? HostProbe.mainProcess(of: Instance.current.unit(.daemon)) : nil
    }
}

/// The result for one topic, such as the clocks: what was checked, and what is wrong. It is derived
/// from a snapshot, and never directly from the host, so that tests can supply any situation.
struct Examination: JSONWritable, Sendable {
    var group: String
    var summary: String
    var findings: [Problem]

    /// The heading in the text output. It may differ from `group`, which is fixed by the JSON API.
    var title: String { group == "ways" ? "network" : group }

    init(_ group: String, summary: String, _ findings: [Problem] = []) {
        self.group = group
        self.summary = summary
        self.findings = findings
    }

    func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("group", group)
            writer.field("saw", summary)
            writer.field("findings") { writer in writer.array(findings, Self.writeFinding) }
        }
    }

    private static func writeFinding(_ writer: inout JSONWriter, _ finding: Problem) {
        writer.object { writer in
            writer.field("word", finding.code)
            writer.field("fault", finding.isFault)
            writer.field("sentence", finding.statement)
            writer.field("step", finding.steps)
        }
    }
}

/// All examinations, which `electctl doctor` prints as text or JSON.
struct DoctorReport: JSONWritable {
    var examinations: [Examination]
    /// The overall verdict on the cluster; nil if the daemon does not answer.
    private(set) var diagnosis: Diagnosis?

    var faults: Int { examinations.flatMap(\.findings).count { $0.isFault } }
    var remarks: Int { examinations.flatMap(\.findings).count { !$0.isFault } }

    /// Adds each problem of the diagnosis to the examination of its topic.
    mutating func add(_ diagnosis: Diagnosis) {
        self.diagnosis = diagnosis
        for problem in diagnosis.problems.reversed() {
            add([problem], to: (problem.kind?.group ?? .leader).rawValue)
        }
    }

    /// Puts these findings first in the examination of their topic.
    private mutating func add(_ findings: [Problem], to group: String) {
        if let index = examinations.firstIndex(where: { $0.group == group }) {
            examinations[index].findings.insert(contentsOf: findings, at: 0)
        } else if !findings.isEmpty {
            examinations.append(Examination(group, summary: "checked", findings))
        }
    }

    /// The report as text: faults first, then remarks, and then what was checked.
    func page(_ paint: TerminalColours) -> [String] {
        let diagnosed = diagnosis?.problems ?? []
        let findings =
            diagnosed + examinations.flatMap(\.findings).filter { !diagnosed.contains($0) }
        var lines: [String] = []
        // Leave out a headline that states a problem, because a finding would repeat it.
        if let diagnosis, diagnosis.severity == .ok {
            lines += [paint.headline(of: diagnosis), ""]
        }
        for finding in findings.filter(\.isFault) + findings.filter({ !$0.isFault }) {
            let label = finding.isFault ? paint.bad("fault") : "remark"
            lines += ["\(label): \(finding.statement.printable)", "  \(finding.steps.printable)"]
        }
        if !findings.isEmpty { lines.append("") }
        let width = examinations.map(\.title.count).max() ?? 0
        for examination in examinations {
            let title = examination.title
            let space = String(repeating: " ", count: width - title.count)
            let label =
                examination.findings.contains(where: \.isFault)
                ? paint.bad(title) : paint.good(title)
            lines.append("\(label)\(space)  \(examination.summary.printable)")
        }
        return lines + ["", "\(counted(faults, "fault")), \(counted(remarks, "remark"))"]
    }

    func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("faults", faults)
            writer.field("examinations", examinations)
        }
    }
}

extension Problem {
    /// The remedy, followed by the last resort.
    fileprivate var steps: String { lastResort.map { "\(remedy); \($0)" } ?? remedy }
}
