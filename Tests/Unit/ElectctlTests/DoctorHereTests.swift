// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ElectTypes
import FakeElectd
import ForkIsolation
import Glibc
import JobRules
import JobTypes
import StateStore
import SystemPackage
import Testing

@testable import CommandSupport
@testable import Doctor

/// The doctor on this host alone: its clock, disk, process, units and state, and the page.
@Suite("electctl doctor, on this host", .startsProcesses)
struct DoctorHereTests {
    private func codes(_ examination: Examination) -> [String] {
        examination.findings.map(\.code)
    }

    private func host(_ name: String, answered: Bool = true) -> MeasuredHost {
        MeasuredHost(name: name, answered: answered, release: "1.1.0")
    }

    @Test("a missing permission is a refusal with advice; other errors are failures")
    func forbidden() {
        let refused = Failure("open /var/lib/electd: Permission denied", errno: .permissionDenied)
        #expect(refused.status == .refused)
        #expect(refused.message.hasSuffix("; run it as root, or as the user that electd runs as"))
        let failed = Failure("open /var/lib/electd: no such file", errno: .noSuchFileOrDirectory)
        #expect(failed.status == .failure && failed.message == "open /var/lib/electd: no such file")
        #expect(Failure(RecoveringError.inUse("no")).status == .refused)
    }

    @Test("an existing user has a number, an unknown one has none")
    func users() {
        #expect(HostProbe.user(named: "root") == 0)
        #expect(HostProbe.user(named: "no-such-user") == nil)
    }

    @Test("programs in /usr/sbin are found even if PATH lacks this directory")
    func programs() {
        let path = HostProbe.program("sh", "-c", "echo $PATH")
        #expect(path?.hasSuffix(":/usr/sbin:/sbin\n") == true, "\(path ?? "")")
    }

    @Test("clocks that run apart, are slewed too fast, or can stop are found")
    func clocks() {
        var hosts = [host("db1"), host("db2")]
        hosts[1].clockPPM = 2600
        hosts[1].clockErrorPPM = 700
        var snapshot = ClockSnapshot(hosts: hosts, drift: 1000, rate: -40_000, source: "tsc")
        #expect(snapshot.examined().findings.isEmpty, "it may be 1900, and 2000 is allowed")
        let summary = "tsc, slewed by -40 ppm, rate within 2600 ppm of 1 other host, ±700 ppm"
        #expect(snapshot.examined().summary == summary)
        snapshot.hosts[1].clockPPM = -2800
        #expect(codes(snapshot.examined()) == ["clock-apart"])
        #expect(snapshot.examined().findings[0].message.contains("db2 runs 2800 ppm slower"))
        snapshot.hosts = []
        snapshot.rate = 1_500_000
        #expect(codes(snapshot.examined()) == ["clock-turned"])
        snapshot.rate = 0
        let names = ["kvm-clock", "xen", "hyperv_clocksource_tsc_page", "hyperv_clocksource_msr"]
        for source in names {
            snapshot.source = source
            #expect(codes(snapshot.examined()) == ["clock-stoppable"], "\(source)")
            #expect(!snapshot.examined().findings[0].isFault)
        }
    }

    @Test("the rate of this host's clock can be measured")
    func clockRate() {
        #expect(abs(ClockRate.measured()) < 100_000_000)
    }

    @Test("a disk or a processor too slow for the lease is found")
    func timing() {
        func snapshot(sync: UInt64, late: UInt64) -> Examination {
            TimingSnapshot(
                lease: 500,
                heartbeat: 100,
                measured: [
                    Measured(name: "sync", count: 1, typical: sync, worst: sync),
                    Measured(name: "lateness", count: 1, typical: late, worst: late),
                ]
            ).examined()
        }
        #expect(snapshot(sync: 125_000_000, late: 100_000_000).findings.isEmpty)
        #expect(codes(snapshot(sync: 126_000_000, late: 0)) == ["slow-disk"])
        #expect(snapshot(sync: 126_000_000, late: 0).findings[0].remedy.contains("lease=630ms"))
        #expect(codes(snapshot(sync: 0, late: 101_000_000)) == ["late-loop"])
        #expect(
            snapshot(sync: 4_000_000, late: 50_000).summary
                == "disk syncs up to 4ms, scheduling delays up to 0.05ms"
        )
    }

    @Test("a late renewal is found, with a lease that has room for twice the delay")
    func renewal() {
        func steps(milliseconds: UInt64) -> [String] {
            let delay = milliseconds * 1_000_000
            var timing = TimingReply(lease: 500, heartbeat: 100, drift: 0, measured: [], bounds: [])
            timing.job = JobTiming(silence: 185_000_000, timeToStop: 0, delay: delay)
            return timing.examineRenewals(stopGuard: nil)?.findings.map(\.remedy) ?? []
        }
        #expect(steps(milliseconds: 92).isEmpty)
        #expect(
            steps(milliseconds: 93).first?.contains("if all hosts do, run 'electctl set lease=1s'")
                == true
        )
        #expect(
            steps(milliseconds: 400).first?.contains("if all hosts do, run 'electctl set lease=2s'")
                == true
        )
    }

    @Test(
        "each reason for not being ready has its own advice",
        arguments: [
            ("recovering", "ready-recovering", "wait, because"),
            ("no-result", "not-ready", "run 'systemctl reload"),
            ("command", "not-ready", "run 'electctl check --once'"),
            ("program", "not-ready", "start or repair"),
            ("kept-failing", "not-ready", "repair the unit"),
            ("unit", "not-ready", "repair what has failed"),
            ("of-a-later-release", "not-ready", "repair what has failed"),
        ]
    )
    func unready(cause: String, code: String, advice: String) throws {
        var status = FakeElectd.Samples.status()
        status.unreadyCauses = [UnreadyCause(.other("why"))]
        status.unreadyCauses[0].code = cause
        let found = try #require(examine(readinessOf: status, nil, nil))
        #expect(codes(found) == [code])
        #expect(found.findings[0].remedy.hasPrefix(advice))
    }

    @Test("different releases are found")
    func versions() {
        var hosts = [host("db1"), host("db2"), host("db3", answered: false)]
        hosts[2].release = nil
        #expect(examine(versions: hosts, daemon: "1.1.0", program: "1.1.0").findings.isEmpty)
        hosts[1].release = "1.0.9"
        let found = examine(versions: hosts, daemon: "1.1.0", program: "1.2.0")
        #expect(codes(found) == ["version-daemon", "version-members"])
        #expect(found.findings[1].message.hasSuffix("db1 1.1.0, db2 1.0.9"))
    }

    @Test(
        "a host with a release before the previous one is a fault",
        arguments: [
            ("0.4.0", true), ("0.10.0", true), (Release.previous, false), (Release.version, false),
        ]
    )
    func unsupported(release: String, isFault: Bool) {
        var hosts = [host("db1"), host("db2")]
        hosts[1].release = release
        let faults = examine(versions: hosts, daemon: "1.1.0", program: "1.1.0").findings.filter(
            \.isFault
        )
        #expect(faults.map(\.code) == (isFault ? ["version-unsupported"] : []))
        #expect(faults.allSatisfy { $0.message.hasPrefix("db2 runs release \(release)") })
    }

    private func process(
        uid: UInt32 = 990,
        mayGainPrivileges: Bool = false,
        isSwappable: Bool = true,
        files: Int? = 8192,
        oomScoreAdjustment: Int = -900,
        isRealTime: Bool = false
    ) -> [String] {
        let snapshot = ProcessSnapshot(
            users: [uid, uid, uid, uid],
            mayGainPrivileges: mayGainPrivileges,
            isSwappable: isSwappable,
            openFiles: files,
            oomScoreAdjustment: oomScoreAdjustment,
            hasRealTimePriority: isRealTime
        )
        return codes(snapshot.examined())
    }

    @Test("each risk in how the process of electd runs is found")
    func processFindings() {
        #expect(process() == [])
        #expect(process(uid: 0) == ["process-root"])
        #expect(process(mayGainPrivileges: true) == ["process-privileges"])
        #expect(process(files: 4351) == ["process-files"])
        #expect(process(files: 4864) == [])
        #expect(process(files: nil) == [])
        #expect(process(isRealTime: true) == ["process-swappable"])
        #expect(process(isSwappable: false, isRealTime: true) == [])
        #expect(process(oomScoreAdjustment: 0) == [])
        #expect(process(oomScoreAdjustment: 500) == ["process-expendable"])
    }

    @Test("the snapshot of a process is read from /proc")
    func ownProcess() throws {
        let snapshot = try #require(ProcessSnapshot(of: getpid()))
        #expect(
            snapshot.hasRealTimePriority == [SCHED_FIFO, SCHED_RR].contains(sched_getscheduler(0))
        )
        #expect(snapshot.openFiles != nil)
        #expect(snapshot.examined().summary == "electd runs as user \(geteuid())")
        #expect(ProcessSnapshot(of: -1) == nil)
    }

    @Test("a unit of the leader that does not run is found, and a stopped electd-switch")
    func units() {
        let report = UnitReport(
            text: "missing one-job.service failed exit-code\nrunning backup.timer\nnewer kind\n\n"
        )
        #expect(
            report.page(TerminalColours(isOn: false)) == [
                "Units    backup.timer",
                "Job      one-job.service is failed: exit-code; see 'journalctl -u one-job.service'",
            ]
        )
        var snapshot = UnitSnapshot(
            units: ["one-job.service", "backup.timer"],
            report: report,
            switchState: .active,
            stopGuard: .milliseconds(200)
        )
        let found = snapshot.examined()
        #expect(found.summary == "one-job.service backup.timer")
        #expect(codes(found) == ["unit-not-running"])
        #expect(
            found.findings[0].message
                == "one-job.service is failed: exit-code"
        )
        snapshot.switchState = .inactive
        #expect(codes(snapshot.examined()) == ["unit-not-running", "unit-companion"])
        // Without a unit there is nothing to start.
        snapshot.units = []
        snapshot.report.lines = []
        #expect(snapshot.examined().findings.isEmpty)
        #expect(snapshot.examined().summary.hasSuffix("'systemctl enable --now electd-switch'"))
        snapshot.switchState = .active
        #expect(snapshot.examined().summary == "this host has no leader units")
    }

    @Test(
        "a unit of either target needs electd-switch, and the remedy is for every host",
        arguments: [["one-job.service"], []]
    )
    func unitsWithoutSwitch(leaderUnits: [String]) throws {
        var snapshot = UnitSnapshot(
            units: leaderUnits,
            hasFollowerUnits: leaderUnits.isEmpty,
            report: UnitReport([]),
            switchState: .inactive,
            stopGuard: .milliseconds(200)
        )
        let finding = try #require(snapshot.examined().findings.first)
        #expect(finding.code == "unit-companion" && finding.isFault)
        #expect(finding.message.contains(leaderUnits.isEmpty ? "follower units" : "leader units"))
        let advice: String = "on every host, beginning with the leader, run"
        let enable: String = "'systemctl enable --now electd-switch'"
        #expect(finding.remedy == "\(advice) \(enable)")
        snapshot.isHelperMasked = true
        #expect(
            snapshot.examined().findings.first?.remedy
                == "\(advice) 'systemctl unmask electd-switch electd-guard' and \(enable)"
        )
        snapshot.switchState = .active
        #expect(snapshot.examined().findings.isEmpty)
    }

    @Test(
        "a virtual IP without a service is reported beside an instance's service without one",
        arguments: [
            (["electd-address@10.0.0.1-24.service"], ["web.service"], true),
            (["electd-address@10.0.0.1-24.service", "db.service"], ["web.service"], false),
            (["electd-address@10.0.0.1-24.service"], ["backup.timer"], false),
            (
                ["electd-address@10.0.0.1-24.service"],
                ["electd-address@10.0.0.2-24.service", "web.service"], false
            ),
            ([], ["web.service"], false),
        ]
    )
    func addressApart(own: [String], other: [String], isReported: Bool) {
        func report(_ units: [String]) -> UnitReport {
            UnitReport(text: units.map { "member \($0)\n" }.joined())
        }
        let snapshot = UnitSnapshot(
            units: own,
            report: report(own),
            switchState: .active,
            stopGuard: .milliseconds(200),
            neighbours: [(Instance(name: "web"), report(other))]
        )
        #expect(codes(snapshot.examined()) == (isReported ? ["unit-address-apart"] : []))
    }

    @Test("a unit that is not found is only a remark, because a witness may share the drop-in")
    func unitNotFound() throws {
        let report = UnitReport(text: "not-found jbo.service electd-leader.target\n")
        let finding = try #require(report.lines.first?.finding)
        #expect(finding.code == "unit-not-found" && !finding.isFault)
        #expect(finding.message.contains("jbo.service"))
        #expect(finding.remedy.contains("'systemctl cat electd-leader.target'"))
    }

    @Test("without electd-guard, a unit that may stop too slowly is found")
    func slowUnits() {
        var snapshot = UnitSnapshot(
            units: ["one-job.service", "quick.service", "endless.service", "backup.timer"],
            report: UnitReport([]),
            switchState: .active,
            stopGuard: .milliseconds(200)
        )
        #expect(snapshot.examined().findings.isEmpty)
        snapshot.unguarded = """
            TimeoutStopUSec=1min 30s
            Id=one-job.service

            TimeoutStopUSec=200ms
            Id=quick.service

            TimeoutStopUSec=infinity
            Id=endless.service

            Id=backup.timer
            """
        let found = snapshot.examined()
        #expect(codes(found) == ["unit-slow-to-stop", "unit-slow-to-stop"])
        #expect(
            found.findings[0].message == """
                electd-guard.service does not run, so one-job.service may still run when another \
                host leads: it may take 1min 30s to stop, but the lease ends 200ms after that begins
                """
        )
        #expect(found.findings[1].message.contains("so endless.service may still run"))
    }

    @Test("without electd, each fault of the state directory is found")
    func state() {
        var snapshot = StateSnapshot(path: "/var/lib/electd", daemon: .silent(socket: "s"))
        snapshot.mode = 0o700
        #expect(codes(snapshot.examined()) == ["daemon-unreachable"])
        snapshot.tombstone = "db1 was removed"
        snapshot.readError = "cannot be read"
        snapshot.writeError = "no space left"
        snapshot.mode = 0o755
        let found = snapshot.examined()
        #expect(
            codes(found) == [
                "removed", "state-unreadable", "state-unwritable", "state-open",
            ],
            "the advice must not be to start a removed host"
        )
        var held = StateSnapshot(path: "/var/lib/electd", daemon: .silent(socket: "s"))
        held.holder = 712
        #expect(codes(held.examined()) == ["daemon-unreachable", "state-held"])
        #expect(held.examined().findings[1].message.hasPrefix("process 712 uses"))
        held.daemon = .unreachable(socket: "s", .permissionDenied)
        #expect(codes(held.examined()) == ["daemon-forbidden"], "it may well answer others")
        held.daemon = .answered(.methodNotFound("io.electd.Measure"))
        #expect(codes(held.examined()) == ["daemon-unable"])
    }

    @Test(
        "an electd that refuses, is too old or is busy has its own finding and status",
        arguments: [
            (ControlError.permissionDenied("be root"), "daemon-forbidden", 5),
            (.methodNotFound("io.electd.Measure"), "daemon-unable", 1),
            (.busy("256 programs are connected already; try again"), "daemon-unreachable", 69),
        ]
    )
    func answered(error: ControlError, code: String, status: Int) throws {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(error.reply())] }
        let said = try electctl("doctor --json --config /nowhere --socket \(daemon.socket)")
        #expect(said.contains("\"word\":\"\(code)\",\"fault\":true"), "\(said)")
        #expect(said.hasSuffix("\nexit \(status)\n"), "\(said)")
    }

    @Test("a removed host has exactly one finding")
    func removedState() throws {
        let directory = try TemporaryDirectory()
        unsafe chmod(directory.path, 0o700)
        _ = try directory.replace("identity", with: [1])
        _ = try directory.replace("tombstone", with: Array("db4 was removed\n".utf8))
        var snapshot = StateSnapshot(path: directory.path, daemon: .silent(socket: "s"))
        _ = snapshot.measure()
        let found = snapshot.examined()
        #expect(codes(found) == ["removed"])
        #expect(found.summary == "stopped, and removed from its cluster")
        #expect(found.findings[0].message.contains("db4 was removed: it no longer votes"))
        #expect(found.findings[0].remedy.hasPrefix("keep electd stopped"))
    }

    @Test("a sync test leaves the state directory empty")
    func freshState() throws {
        let directory = try TemporaryDirectory()
        unsafe chmod(directory.path, 0o700)
        var snapshot = StateSnapshot(path: directory.path, daemon: .silent(socket: "s"))
        let looked = snapshot.measure()
        let sync = try #require(looked)
        #expect(sync.count == 16)
        #expect(codes(snapshot.examined()) == ["daemon-unreachable"])
        #expect(snapshot.examined().summary == "no state in \(directory.path)")
        #expect(unsafe rmdir(directory.path) == 0, "something is left in it")
        let again = snapshot.measure()
        #expect(again == nil)
    }

    @Test("the page shows the faults first, then each part and the totals")
    func page() {
        let paths = PathSnapshot(
            selfName: "db1",
            hosts: [host("db3", answered: false), host("db2", answered: false)],
            lease: 500,
            members: FakeElectd.Samples.status().members.filter { $0.name == "db2" },
            port: 7377,
            nft: RecordedRules.nft("accept", ["udp dport 7377 drop"])
        )
        let report = DoctorReport(examinations: [
            Examination("key", summary: "/etc/electd/cluster.key"),
            Examination("ways", summary: "2 network paths", paths.examined().findings),
        ])
        #expect(
            report.page(TerminalColours(isOn: false)) == [
                "fault: db3 does not answer this host",
                "  run 'electctl doctor' on db3; if electd runs there, check that the firewalls in between "
                    + "allow UDP, and search 'journalctl -u electd' for another cluster key",
                "fault: the firewall of this host drops what db2 sends to UDP port 7377: "
                    + "udp dport 7377 drop",
                "  allow UDP port 7377 from the other members", "",
                "key      /etc/electd/cluster.key", "network  2 network paths", "",
                "2 faults, no remark",
            ]
        )
        #expect(
            String(decoding: report.json, as: UTF8.self).hasPrefix(
                #"{"faults":2,"examinations":[{"group":"key","saw":"/etc/electd/cluster.key","findings":[]},"#
                    + #"{"group":"ways","saw":"2 network paths","findings":[{"word":"way-silent","fault":true,"#
            )
        )
    }

    @Test("the doctor reads the configuration file that electd names, not the default one")
    func configurationOfElectd() throws {
        let directory = try TemporaryDirectory()
        let text = "[Cluster]\nName=prod-db\n[Node]\nName=db7\n"
        let setup = Setup(
            configuration: try directory.replace("other.conf", with: Array(text.utf8)),
            key: "\(directory.path)/cluster.key",
            stateDirectory: directory.path,
            runtimeDirectory: directory.path,
            listen: ["127.0.0.1:7377"]
        )
        let measured = MeasureReply(hosts: [], setup: setup).reply()
        let status = StatusReply(status: FakeElectd.Samples.status()).reply()
        let timing = FakeElectd.Samples.timing.reply()
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            switch call.request {
            case .measure: [.send(measured)]
            case .getStatus: [.send(status)]
            default: [.send(timing)]
            }
        }
        let said = try electctl("doctor --socket \(daemon.socket)")
        #expect(said.contains("configuration  db7, voter of prod-db\n"), "\(said)")
        #expect(said.contains("Name= in [Node] is db7, but this host is db1 in"), "\(said)")
    }

    @Test("without electd and configuration the status is 69, with both findings")
    func alone() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path
        let text = try electctl("doctor --socket \(path)/none --config \(path)/none")
        #expect(text.contains("configuration  cannot be used\n"), "\(text)")
        #expect(text.contains("fault: \(path)/none: cannot read this file"), "\(text)")
        #expect(text.hasSuffix("2 faults, no remark\nexit 69\n"), "\(text)")
    }
}
