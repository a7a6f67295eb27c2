// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import JobTypes
import LongTests
import Paxos
import Testing

@testable import Daemon
@testable import Election
@testable import Scenarios

/// Three voters and an observer with the default lease. At first, n1 leads.
private let founding: String = "cluster n1 n2 n3 n4:observer lease=2s"
private let names: [String] = ["n1", "n2", "n3", "n4"]

/// Every path, cut in one direction, in the other, and in both.
private let cuts: [String] = names.flatMap { (one: String) -> [String] in
    names.filter { $0 > one }.flatMap {
        ["cut \(one)>\($0)", "cut \($0)>\(one)", "partition \(one) | \($0)"]
    }
}

/// In a story, the cluster settles and is checked after each step. A step may have several commands.
private let stories: [[String]] = cuts.flatMap { (cut: String) -> [[String]] in
    names.flatMap { (name: String) -> [[String]] in
        [
            [cut, "stop \(name)", "start \(name)"],
            [cut, "crash \(name)", "start \(name)"],
            ["stop \(name), advance 3s, \(cut), start \(name)"],
            // This restart is so quick that no decree marks the member as down.
            ["stop \(name), advance 20ms, \(cut), start \(name)"],
        ]
    }
}

extension Stage {
    var runningHosts: [String] { hosts.filter { $0.replica != nil }.map(\.label) }

    /// The status that the daemon would make from the host's replica.
    func daemonStatus(on name: String) throws -> Status {
        let replica = try #require(self[name].replica)
        let time: Instant = self[name].clock(now)
        var report = StatusReport(name: name, clusterName: "story", bootID: [])
        var facts = report.facts(replica.answer(at: time), replica.view(at: time), at: time)
        facts.job.state = JobState(.none)
        return Status(facts, at: time)
    }

    /// The running hosts of which this one has recent word: directly, in a heartbeat, or in an ack.
    fileprivate func hostsHeard(by name: String) -> [String] {
        let peers: [Election.Peer] = self[name].replica?.peers ?? []
        let recently: Instant = self[name].clock(now) - settings.contactWindow
        let direct = peers.filter { $0.liveness.heardAt ?? .zero >= recently }
        let indirect: [NodeID] =
            switch standing(name) {
            case .leader: direct.filter { $0.id.name != "n4" }.flatMap(\.alsoHears)
            case .follower: peers.filter(\.liveness.answersLeader).map(\.id)
            case .unsure: []
            }
        let heard: [String] = (direct.map(\.id) + indirect).map(\.name)
        return runningHosts.filter(heard.contains)
    }

    fileprivate func isCut(_ one: String, _ other: String) -> Bool {
        cuts.contains { Set([$0.from, $0.to]) == [one, other] }
    }

    /// What is wrong with the status of a host.
    fileprivate func falsehoods(on name: String) throws -> [String] {
        let status: Status = try daemonStatus(on: name)
        let diagnosis: Diagnosis = try #require(status.diagnosis)
        let text: String = diagnosis.problems.map(\.text).joined(separator: "; ")
        let heard: [String] = hostsHeard(by: name)
        var found: [String] = []
        func forbid(_ what: String, _ isSo: Bool) {
            if isSo { found.append("\(name) \(what): \(text)") }
        }
        for other in heard {
            forbid("calls \(other) stopped", status.stopped.contains(other))
            forbid("calls \(other) down", text.contains("\(other) is down"))
            forbid("would start \(other)", diagnosis.problems.contains { $0.starts(other) })
            let lastResorts: [String] = diagnosis.problems.compactMap(\.lastResort)
            forbid("would give up on \(other)", lastResorts.contains { $0.contains(other) })
        }
        for path in text.matches(of: /between (n\d) and (n\d) is broken/) {
            let ends: [String] = [String(path.1), String(path.2)]
            forbid("blames a sound path", !isCut(ends[0], ends[1]))
            forbid("blames the path to a dead host", !ends.allSatisfy(runningHosts.contains))
        }
        for member in status.members where !member.up {
            if member.name == name {
                forbid("is down, but sees no problem", diagnosis.severity == .ok)
                forbid("counts on its own vote", member.role == .voter && status.spare > 0)
                forbid("does not name the leader", leader.map { !text.contains($0) } ?? false)
            } else if let leader = status.answer.leader, heard.contains(member.name) {
                forbid("hides the path", !text.contains("between \(leader) and \(member.name)"))
            }
        }
        if status.members.allSatisfy(\.up), status.answer.leader != nil {
            forbid("sees a problem although all are up", !diagnosis.problems.isEmpty)
        }
        return found
    }
}

extension Problem {
    /// Whether the advice is to start this host. Advice that names no host refers to the message.
    fileprivate func starts(_ host: String) -> Bool {
        remedy.split(separator: "; ").filter { $0.contains("start ") && !$0.contains("restart") }
            .contains { step in
                names.contains { step.contains($0) } ? step.contains(host) : message.contains(host)
            }
    }
}

@Suite("the status agrees with what its host has heard") struct TrueStatusTests {
    private let stage = Stage(founding, "advance 1s")

    @Test(
        "no host contradicts itself with one cut path and a member that stops, crashes or returns",
        arguments: stories.sampled(every: 29)
    )
    func oneCut(story: [String]) throws {
        for step in story {
            for command in step.split(separator: ", ") { stage.run(String(command)) }
            stage.run("advance 16s")
            // Hosts without a leader are heard only now and then, so look more than once.
            var falsehoods: Set<String> = []
            for _ in 1...3 {
                stage.run("advance 700ms")
                falsehoods.formUnion(try stage.runningHosts.flatMap(stage.falsehoods))
            }
            #expect(falsehoods.sorted() == [], "after \(step)")
        }
    }

    @Test("a follower names the path to a member that it hears only now and then")
    func occasionalCanvass() throws {
        for _ in 1...2 {
            stage.run("heal", "cut n3>n1", "advance 12s", "cut n1>n3", "advance 3s")
        }
        #expect(try stage.daemonStatus(on: "n2").cutOff == ["n3"])
    }

    @Test(
        "a rolling restart shows no broken path at any moment",
        .slow,
        arguments: ["stop", "crash"]
    )
    func rollingRestart_slow(end: String) throws {
        for name in names {
            for (command, looks) in [(end, 30), ("start", 5)] {
                stage.run("\(command) \(name)")
                for _ in 1...looks {
                    for status in try stage.runningHosts.map(stage.daemonStatus) {
                        let hasFault = status.diagnosis?.problems.contains(where: \.isFault) == true
                        #expect(status.cutOff == [] && (status.answer.leader == nil || !hasFault))
                    }
                    stage.run("advance 300ms")
                }
            }
        }
    }
}
