// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import Linux
import LongTests
import Testing

extension ProcessTests {
    /// `electctl run` with real daemons and real processes.
    @Suite("running a command while this host leads", .serialized)
    struct Running {
        /// The processes that can be killed or stopped while a command runs.
        enum Actor: CaseIterable { case electctl, guardian, daemon, job }

        /// SIGKILL or SIGSTOP to one of them.
        struct Fault: CustomStringConvertible {
            var actor: Actor
            var signal: Int32

            var description: String { "\(actor) \(signal == SIGKILL ? "killed" : "stopped")" }

            static let all = Actor.allCases.flatMap { actor in
                [SIGKILL, SIGSTOP].map { Fault(actor: actor, signal: $0) }
            }

            /// Whether electctl and its guard are both stopped before one of them could act.
            static func leavesNoWatcher(_ faults: [Fault]) -> Bool {
                let watchers = faults.filter { [.electctl, .guardian].contains($0.actor) }
                return watchers.count == 2 && watchers[0].signal == SIGSTOP
            }
        }

        /// How long after the lease a command may end, in nanoseconds.
        ///
        /// The kill comes at most 250 ms before the end of any lease, which is too little for a busy
        /// machine. So the exact deadline applies only if `QUIET_MACHINE` is set. The allowance is
        /// still shorter than the 10 s that a command gets while the lease is renewed.
        private static let allowance: Int64 =
            ProcessInfo.processInfo.environment["QUIET_MACHINE"] == nil ? 3_000_000_000 : 0

        @Test(
            "no process of the command outlives the lease, in whatever order its parts end",
            .slow,
            arguments: Fault.all
        )
        func orders_slow(first: Fault) throws {
            let orders = Fault.all.filter { $0.actor != first.actor }.map { [first, $0] }
                .filter { !Fault.leavesNoWatcher($0) }
            let rounds = try orders.map { try Round($0) }
            // If one watcher is killed, the other must get the time to act before its own fault.
            let killsWatcher =
                first.signal == SIGKILL && [Actor.electctl, .guardian].contains(first.actor)
            let pause: Int64 = 500_000_000 + (killsWatcher ? Self.allowance : 0)
            for step in 0..<3 {
                for round in rounds { round.inflict(step) }
                Round.recordEnds(of: rounds, within: pause)
            }
            Round.recordEnds(of: rounds, within: Int64(Program.patience) * 1_000_000)
            for round in rounds {
                let end = try #require(round.end, "\(round.faults): the command is still there")
                let lease = try Int64(round.host.pageFields().validUntil)
                let late = end - lease
                #expect(late <= Self.allowance, "\(round.faults): \(late / 1_000_000) ms late")
                #expect(try round.exitStatus() != 0)
            }
        }

        @Test("a hand-over waits until the command has ended, however long that takes")
        func handOver() throws {
            let cluster = try Cluster(lease: .expiring)
            let old = try cluster.startAll()
            let host = try cluster[old.leader ?? ""]
            let ended = "\(cluster.directory)/ended"
            let script = """
                trap 'sleep 3; touch \(ended); exit 0' TERM
                sh -c 'echo began >&2; exec sleep 60' & wait
                """
            let running = try run(["--", "sh", "-c", script], on: host)
            #expect(try running.says("began"))
            #expect(try host.run("electctl", ["transfer", "--wait"]).status == 0)
            #expect(FileManager.default.fileExists(atPath: ended))
            let said = "electctl: leadership is handed over, so the command was ended\n"
            #expect(try running.everything() == "began\n\(said)")
            #expect(try running.waitForEnd() == ExitCode.lost.rawValue)
        }

        @Test("one of three hosts runs the command, and the next leader when that daemon is killed")
        func moves() throws {
            let cluster = try Cluster(lease: .expiring)
            try cluster.prepare()
            // It waits for a daemon that does not run yet.
            let script = "echo $ELECTD_LEADER $ELECTD_EPOCH $ELECTD_CLUSTER >&2; exec sleep 60"
            let programs = try cluster.hosts.map { try run(["--", "sh", "-c", script], on: $0) }
            for host in cluster.hosts { try host.start() }
            let first = try cluster.agreed()
            let index = try #require(cluster.hosts.firstIndex { $0.name == first.leader })
            #expect(try programs[index].says("\(cluster.hosts[index].name) \(first.epoch) test\n"))
            try cluster.hosts[index].crash()
            #expect(try programs[index].waitForEnd() == ExitCode.lost.rawValue)
            let second = try cluster.agreed(after: first.epoch)
            let next = try #require(cluster.hosts.firstIndex { $0.name == second.leader })
            #expect(try programs[next].says("\(cluster.hosts[next].name) \(second.epoch) test\n"))
            programs[next].send(SIGTERM)
            #expect(try programs[next].waitForEnd() == 128 + SIGTERM)
            // The third program still waits, and SIGTERM ends it.
            let last = programs[3 - index - next]
            #expect(last.isRunning)
            last.send(SIGTERM)
            #expect(try last.waitForEnd() == 128 + SIGTERM)
        }

        @Test("the exit status is the command's, or that of a shell that cannot run it")
        func statuses() throws {
            let cluster = try Cluster(["n1"])
            _ = try cluster.startAll()
            let host = cluster.hosts[0]
            let commands: [([String], Int32, String)] = [
                (["true"], 0, ""), (["sh", "-c", "exit 7"], 7, ""),
                (["sh", "-c", "kill -9 $$"], 137, ""),
                (["/nowhere"], 127, "electctl: /nowhere: No such file or directory\n"),
                (["/"], 126, "electctl: /: Permission denied\n"),
                // Signals are forwarded, and remaining processes of the command are ended.
                (
                    [
                        "sh", "-c",
                        "trap 'exit 9' USR1; kill -USR1 $(cut -d' ' -f4 /proc/$PPID/stat); "
                            + "for i in $(seq 300); do sleep 0.1; done",
                    ], 9, ""
                ),
                (["sh", "-c", "setsid sleep 60 & exit 3"], 3, ""),
            ]
            for (command, status, text) in commands {
                let ended = try host.run("electctl", ["run", "--no-wait", "--"] + command)
                #expect(ended.status == status && ended.text == text, "\(command): \(ended)")
            }
        }

        @Test("on a terminal the command runs in the foreground, with keys and job control")
        func terminal() throws {
            let cluster = try Cluster(["n1"])
            _ = try cluster.startAll()
            let host = cluster.hosts[0]
            let job = """
                cd '\(cluster.directory)'
                trap 'touch continued' CONT
                trap 'echo interrupted; touch interrupted' INT
                set -- $(cat /proc/$$/stat) && [ "$5" = "$8" ] && echo foreground
                touch began
                until [ -e interrupted ]; do sleep 0.1; done
                sleep 0.5
                exit 5
                """
            try Data(job.utf8).write(to: URL(filePath: "\(cluster.directory)/job"))
            // The input of a person at a shell. Each line waits for the effect of the last one.
            // The guard passes a stop on to electctl, and an instant `fg` could come before that.
            let session = """
                cd '\(cluster.directory)'
                {
                    echo "\(Program.directory)/electctl run -- sh job"
                    until [ -e began ]; do sleep 0.1; done; printf '\\032'
                    sleep 1; echo fg
                    until [ -e continued ]; do sleep 0.1; done; printf '\\003'
                    until [ -e interrupted ]; do sleep 0.1; done
                    echo 'echo status $?'
                    echo exit
                } | script -qec 'bash --norc -i' /dev/null
                """
            let text = try host.run("/bin/sh", ["-c", session]).text
            for expected in ["foreground", "Stopped", "interrupted", "status 5"] {
                #expect(text.contains("\(expected)"), "\(text)")
            }
            #expect(text.components(separatedBy: "interrupted").count == 2, "\(text)")
        }

        private func run(_ arguments: [String], on host: Host) throws -> Program {
            try Program(
                "electctl",
                ["run"] + arguments,
                environment: ["ELECTD_SOCKET=\(host.socket)"]
            )
        }
    }
}

/// A host that leads alone, a command that ignores SIGTERM, and the faults that they get.
private final class Round {
    let faults: [ProcessTests.Running.Fault]
    let host: Host
    /// When the last process of the command ended, on `BootClock`.
    private(set) var end: Int64?
    private let cluster: Cluster
    private let program: Program
    /// The read end of a pipe. Only the processes of the command have the write end open.
    private let pipe: Int32
    private var processes: [ProcessTests.Running.Actor: Int32] = [:]

    /// A command with children that ignore SIGTERM. Some are in its process group, some in other
    /// sessions, some are orphans, and new ones start all the time.
    private static let job = """
        exec 9>"$0"; trap '' TERM
        sleep 60 &
        setsid sh -c 'sleep 60; sleep 60' &
        (setsid sh -c 'sleep 60 & sleep 60' &)
        for i in $(seq 300); do sleep 0.3 & sleep 0.2; done &
        echo $$ $PPID >&9
        wait
        """

    init(_ faults: [ProcessTests.Running.Fault]) throws {
        // The daemon always gets a fault, so that the lease ends and can be compared with the end
        // of the command.
        let last = ProcessTests.Running.Fault(actor: .daemon, signal: SIGKILL)
        self.faults = faults.contains { $0.actor == .daemon } ? faults : faults + [last]
        cluster = try Cluster(["n1"], lease: .expiring)
        _ = try cluster.startAll()
        host = cluster.hosts[0]
        let path = "\(cluster.directory)/alive"
        guard unsafe mkfifo(path, 0o600) == 0 else { throw Failure("no pipe at \(path)") }
        pipe = unsafe open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        program = try Program(
            "electctl",
            ["run", "--", "sh", "-c", Self.job, path],
            environment: ["ELECTD_SOCKET=\(host.socket)"]
        )
        let numbers = try readProcesses()
        processes = [
            .electctl: program.pid, .daemon: host.program?.pid ?? 0, .job: numbers[0],
            .guardian: numbers[1],
        ]
    }

    deinit { close(pipe) }

    /// The process IDs that the command writes: its own and that of its parent.
    private func readProcesses() throws -> [Int32] {
        let deadline = BootClock.now() + Int64(Program.patience) * 1_000_000
        var text = [UInt8](repeating: 0, count: 64)
        while BootClock.now() < deadline {
            let count = unsafe read(pipe, &text, text.count)
            if count > 0 {
                let words = String(decoding: text[..<count], as: UTF8.self).split { !$0.isNumber }
                return words.compactMap { Int32($0) }
            }
            usleep(10_000)
        }
        throw Failure("the command does not start")
    }

    func inflict(_ step: Int) {
        guard faults.indices.contains(step) else { return }
        kill(processes[faults[step].actor] ?? 0, faults[step].signal)
    }

    /// Notes when the last process of each command has ended. Returns after `span` nanoseconds
    /// at the latest.
    static func recordEnds(of rounds: [Round], within span: Int64) {
        let deadline = BootClock.now() + span
        while BootClock.now() < deadline, rounds.contains(where: { $0.end == nil }) {
            var ends = rounds.map {
                pollfd(fd: $0.end == nil ? $0.pipe : -1, events: 0, revents: 0)
            }
            _ = unsafe poll(&ends, nfds_t(ends.count), 10)
            let now = BootClock.now()
            for (round, end) in zip(rounds, ends) where end.revents != 0 { round.end = now }
        }
    }

    /// The exit code of electctl, after all stopped processes continue.
    func exitStatus() throws -> Int32 {
        program.send(SIGCONT)
        // The guard may have been stopped between the last process of the command and its own end.
        if let guardian = processes[.guardian], guardian > 1 { kill(guardian, SIGCONT) }
        return try program.waitForEnd()
    }
}
