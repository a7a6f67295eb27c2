// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    mutating func recover(_ host: Int) {
        guard histories.count < Self.clusters, history.newest != nil, host < plan.members,
            hosts[host].process?.isStarted ?? true, !hosts[host].staysDown, !hosts[host].isRetired,
            !savesRecoveryForTrial
        else { return }
        if faultDice.one(in: 2) { loseMajority(but: host) }
        beginCluster(on: host)
    }

    mutating func beginCluster(on host: Int) {
        crash(host, power: false)
        queue.plan(
            .boot(host: host),
            at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 2)
        )
        guard case .recovered(let record, var slots) = hosts[host].drive.recover(hosts[host].node),
            let decided = record.decided
        else { return }
        let kept = decided.state.members.filter { $0.id != record.node && faultDice.one(in: 2) }
            .map(\.id.name)
        // In half of the cases the wall clock is wrong, by up to two years.
        let error = faultDice.one(in: 2) ? 0 : (faultDice.pick(1...1 << 16) - 1 << 15) << 21
        let wallClock = UInt64(1 << 40 + now / 1_000_000 + error)
        let state: ClusterState
        do throws(RecoveryDecreeError) {
            state = try record.root(
                keeping: kept,
                after: decided,
                wallClock: wallClock,
                speaking: hosts[host].versions
            )
        } catch {
            return trace.record(now, host, .recoveryRefused, 0, "is not recovered: \(error)")
        }
        let root = Decree(state, digest: MixDigest.self)
        let (renewed, writes) = slots.renew(record.recovered(by: root))
        for write in writes {
            hosts[host].drive.write(write)
            hosts[host].drive.sync()
        }
        hosts[host].stored = renewed.id
        traceWriter?.object("a recovery")
        trace.record(
            now,
            host,
            .recovery,
            root.epoch,
            "BEGINS A CLUSTER OF ITS OWN: slot=\(root.slot) epoch=\(root.epoch), "
                + "keeps \(kept.joined(separator: ", "))"
        )
        let parent = cluster(of: decided)
        recoveriesAreApart(root, from: parent)
        histories.append(GlobalHistory(root: root, parent: parent))
        registers.append(FencedRegister())
        diskChanged(host)
        for other in hosts.indices where kept.contains(hosts[other].node.name) {
            guard !faultDice.one(in: 4) else { continue }
            queue.plan(
                .follow(host: other),
                at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 8)
            )
        }
    }

    private mutating func loseMajority(but survivor: Int) {
        guard let decree = hosts[survivor].record?.decided else { return }
        var left = decree.quorum.voters.count
        for host in hosts.indices where host != survivor && left >= decree.quorum.needed {
            guard decree.quorum.contains(hosts[host].node) else { continue }
            crash(host, power: true)
            hosts[host].staysDown = true
            left -= 1
            trace.record(now, host, .hostLost, 0, "IS LOST")
        }
    }

    mutating func follow(_ host: Int) {
        guard injectsFaults, hosts[host].process?.isStarted ?? true else { return }
        crash(host, power: false)
        hosts[host].staysDown = false
        _ = createIdentity(host)
        trace.record(now, host, .followsRecovery, hosts[host].incarnation, "FOLLOWS, as a new host")
        queue.plan(
            .boot(host: host),
            at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 2)
        )
    }
}
