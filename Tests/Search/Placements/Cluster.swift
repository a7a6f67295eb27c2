// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// Three hosts whose reports stay the same, and the moves that follow the election of the first.
struct Cluster {
    private static let nodes = ["a", "b", "c"].map { NodeID(name: $0, key: .none) }

    private(set) var hosts: [Host]
    let priorities: [Int]
    /// Nil after a boot of all hosts.
    let formerLeader: Int?
    private(set) var leaders: [Int] = []
    private var origins: [JobMemory.Origin] = []

    init(hosts: [Host], priorities: [Int], formerLeader: Int?) {
        self.hosts = hosts
        self.priorities = priorities
        self.formerLeader = formerLeader
    }

    /// Returns false if the moves do not end.
    mutating func settle() -> Bool {
        var leader = 0
        var origin = JobMemory.Origin.failover
        for _ in 0..<12 {
            leaders.append(leader)
            origins.append(origin)
            // A leader does not wait after an earlier failure.
            if hosts[leader].isWaiting { hosts[leader].health = .ready }
            guard let move = move(of: leader), let next = Self.nodes.firstIndex(of: move.successor)
            else { return true }
            origin = .init(reason: move.reason)
            leader = next
        }
        return false
    }

    private func view(of reader: Int) -> Placement {
        let reports = hosts.indices.map { index in
            var report = hosts[index].report(as: Self.nodes[index], isOwn: index == reader)
            report.priority = priorities[index]
            return report
        }
        let jobExists = reports.contains { $0.hasJob == true }
        return Placement(me: Self.nodes[reader], hosts: reports, jobExists: jobExists)
    }

    private func move(of leader: Int) -> Move? {
        let view = view(of: leader)
        var report = LeaderReport()
        var history = Array(zip(leaders, origins))
        if let formerLeader { history.insert((formerLeader, .failover), at: 0) }
        for (host, origin) in history {
            let epoch = report.memory.epoch + 1
            report.memory.begin(
                epoch: epoch,
                leader: Self.nodes[host],
                origin: origin,
                in: view
            )
            report.memory.update(view)
        }
        report.job.unreadyReason = hosts[leader].health == .ready ? nil : .other("")
        report.job.isIdle = hosts[leader].health == .cannotRun
        if hosts[leader].health == .unitFails { report.job.fault = .unit(moveAfter: .seconds(30)) }
        report.job.state = JobState(view.lacksJob(view[Self.nodes[leader]]) ? .absent : .running)
        report.ledFor = .seconds(3600)
        report.stateAge = report.ledFor
        report.lease = .seconds(2)
        report.preemptAfter = priorities[0] == priorities[1] ? nil : .seconds(10)
        guard report.mayMove else { return nil }
        let others = hosts.indices.filter { $0 != leader }.sorted {
            priorities[$0] > priorities[$1]
        }
        return view.move(from: report, among: others.map { Self.nodes[$0] })
    }

    // The properties. They use the hosts' true state, and nothing of `Placement`.

    private var leader: Host { hosts[leaders[leaders.count - 1]] }

    private func hasJob(_ host: Host) -> Bool {
        let main = [Host.service, Host.address].first { unit in
            hosts.contains { $0.units.contains(unit) }
        }
        return main.map(host.units.contains) ?? true
    }

    /// Whether the last leader cannot run the job, although another host could.
    var missesAbleHost: Bool {
        if hasJob(leader), leader.health == .ready { return false }
        let skipsDelay = [.cannotRun, .unitFails].contains(leader.health)
        return hosts.contains { host in
            hasJob(host) && (host.health == .ready || (skipsDelay && host.isWaiting))
        }
    }

    /// Whether the last leader lacks a unit that an earlier one had, beside a ready host with both.
    var missesLostUnit: Bool {
        let former = (formerLeader.map { [$0] } ?? []) + leaders
        let lost = former.flatMap { hosts[$0].units }.filter { !leader.units.contains($0) }
        return hosts.contains { host in
            host.health == .ready && hasJob(host) && leader.units.allSatisfy(host.units.contains)
                && lost.contains(where: host.units.contains)
        }
    }
}
