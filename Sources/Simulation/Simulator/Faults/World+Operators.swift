// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    /// Gives a host a random command, or any list of members. Most of these are mistakes, and the
    /// replica must refuse what is unsafe.
    mutating func operate() {
        if faultDice.one(in: 2) { return changeMembers() }
        order(anyCommand(), force: faultDice.one(in: 2))
    }

    private mutating func anyCommand() -> Command {
        switch faultDice.below(19) {
        case 0, 1: .remove(name: anyName())
        case 2, 3: .set(name: anyName(), MemberChange(role: faultDice.choose(VotingRole.allCases)))
        case 4: .set(name: anyName(), MemberChange(priority: faultDice.one(in: 3) ? 0 : 150))
        case 5: .replace(name: anyName(), by: anyName())
        case 6: .admit(name: anyName(), role: faultDice.one(in: 2) ? .voter : .witness)
        case 7, 8: .drain(name: anyName())
        case 9, 10: .undrain(name: anyName())
        case 11: .pause(milliseconds: UInt64(faultDice.pick(1...plan.lease * 2 / 1_000_000)))
        case 12: .resume
        case 13: relabel()
        case 14, 15: readdress()
        default: .settings(anySettings())
        }
    }

    private mutating func relabel() -> Command {
        // The length of a decree matters only for real sessions.
        let (count, length) = plan.isSealed ? (12, 240) : (3, 20)
        let labels = (0..<faultDice.below(count + 1)).map {
            Label(key: "k\($0)", value: String(repeating: "w", count: faultDice.below(length)))
        }
        return .set(name: anyName(), MemberChange(labels: labels))
    }

    /// The first address is always there, because a host that moved may return to it.
    private mutating func readdress() -> Command {
        let host = faultDice.below(plan.hosts)
        let stateOwner = hosts[host].stateOwner
        var addresses = [Place(stateOwner).text]
        let other = Place(stateOwner, faultDice.below(Self.places)).text
        if !addresses.contains(other) { addresses.insert(other, at: faultDice.below(2)) }
        return .set(name: hosts[host].node.name, MemberChange(addresses: addresses))
    }

    private mutating func anySettings() -> SettingsChange {
        var change: SettingsChange = [:]
        // Not longer than planned, because the time that an election may take depends on it.
        let lease = max(20, plan.settings.leaseMilliseconds * UInt32(faultDice.pick(2...4)) / 4)
        change[.lease] = lease
        change[.heartbeat] = lease / UInt32(faultDice.pick(3...8))
        // Not less than the real error of the clocks.
        if faultDice.one(in: 3) {
            let bound = Int64(plan.settings.driftPPM)...100_000
            change[.drift] = UInt32(faultDice.pickLog(bound))
        }
        change[.autoPromote] = faultDice.one(in: 4) ? 0 : 1
        change[.autoReplace] = faultDice.one(in: 4) ? 0 : 1
        change[.admission] = (faultDice.one(in: 4) ? Admission.approve : .open).number
        change[.maxVoters] = UInt32(faultDice.pick(1...7))
        change[.downAfter] = lease * UInt32(faultDice.pick(1...4))
        if plan.has(.upgrade) { change[.protocolVersion] = UInt32(faultDice.pick(1...4)) }
        change[.preemptAfter] = faultDice.one(in: 4) ? lease * 2 : 0
        return change
    }

    mutating func anyName() -> String { hosts[faultDice.below(plan.hosts)].node.name }

    private mutating func requestID() -> RequestID { RequestID(faultDice.next()) }

    mutating func order(_ command: Command, force: Bool = false, on host: Int? = nil) {
        give(.command(Ask(id: requestID(), command: command, force: force)), to: host ?? victim())
    }

    private mutating func changeMembers() {
        let from = faultDice.below(plan.hosts)
        guard let decree = hosts[from].page.decree else { return }
        var members = decree.state.members
        let host = faultDice.below(plan.hosts)
        let node = hosts[host].node
        if let index = members.firstIndex(where: { $0.id == node }) {
            switch faultDice.below(6) {
            case 0, 1: members.remove(at: index)
            case 2: members[index].priority = members[index].priority == 0 ? 100 : 0
            case 3: members[index].role = .witness
            default: members[index].role = members[index].role == .voter ? .observer : .voter
            }
        } else if let index = members.firstIndex(where: { $0.id.name == node.name }) {
            members[index].id = node
        } else {
            var member = MemberEntry(id: node, role: faultDice.one(in: 2) ? .voter : .observer)
            member.addresses = hosts[host].member.addresses
            members.append(member)
        }
        if faultDice.one(in: 4), members.count > 2 {
            members.remove(at: faultDice.below(members.count))
        }
        give(.members(members, id: requestID()), to: victim())
    }
}

// A rollout restarts all hosts within a short time, the leader with a longer lease. Then, when
// every host has forgotten something, the leader is cut off:
//
//     leader   asks for the grace ──✕ start ── leads by its page ──── cut off ─────────▶
//     others   ── grant it ──────✕ start ── the usual lease ──── elect? not yet ───────▶
//
// Random faults almost never give this sequence.

extension World {
    mutating func rollOut() {
        guard let leader = hosts.indices.first(where: { leads($0) }) else { return }
        restart(leader)
        for host in hosts.indices where host != leader {
            let moment = now + faultDice.pick(0...plan.grace / 2)
            let away = faultDice.pickLog(Self.shortestDowntime...plan.grace / 2)
            queue.plan(.turn(host: host, away: away), at: moment)
        }
        let pairs = hosts.indices.filter { $0 != leader }.flatMap { other in
            [leader * 256 + other, other * 256 + leader]
        }
        let time = faultDice.pickLog(plan.lease...plan.grace * 2)
        let moment = now + faultDice.pick(plan.grace / 8...plan.grace * 3 / 4)
        queue.plan(.part(pairs, time: time), at: moment)
    }

    mutating func turn(_ host: Int, away: Int64) {
        guard injectsFaults, let process = hosts[host].process, process.isStarted else { return }
        crash(host, power: false)
        queue.plan(.boot(host: host), at: now + away)
    }
}

// Hosts are upgraded one at a time. Each new release supports one more protocol version, and one
// version is common to all. Operators raise the version in the decree, usually too early.

extension World {
    private static let newestVersion: UInt8 = 4

    mutating func install() {
        let common = UInt8(faultDice.pick(1...3))
        for host in hosts.indices {
            let oldest = UInt8(faultDice.pick(1...Int64(common)))
            hosts[host].versions = oldest...UInt8(faultDice.pick(Int64(common)...3))
        }
    }

    mutating func upgrade(_ host: Int) {
        let was = hosts[host].versions
        guard was.upperBound < Self.newestVersion, hosts[host].process != nil else { return }
        let oldest = was.lowerBound
        let newest = was.upperBound + 1
        hosts[host].versions = oldest...newest
        trace.record(
            now,
            host,
            .upgrade,
            UInt64(newest),
            "GETS A RELEASE that speaks versions \(oldest) to \(newest)"
        )
        fall(host, power: false)
    }
}

// A majority is lost, or seems to be, and an operator recovers a survivor (`electctl recover`). The
// old cluster may still run, and another survivor may be recovered as well:
//
//     founded   ── 7 ── 8 ── 9 ── …                 perhaps its majority is still there
//                  ├── 8′ the root of one, n1       its own epochs and its own name
//                  └─────── 9″ the root of another, n3

extension World {
    static let clusters = 4

    /// The cluster that was founded first.
    var history: GlobalHistory {
        get { histories[0] }
        nonmutating _modify { yield &histories[0] }
    }

    /// 0 is the first cluster; the others began with a recovery.
    func cluster(of decree: Decree?) -> Int {
        guard histories.count > 1, let decree else { return 0 }
        return cluster(named: decree.cluster)
    }

    func cluster(named id: ClusterID?) -> Int {
        guard histories.count > 1, let id else { return 0 }
        return histories.firstIndex { $0.root?.id == id } ?? 0
    }

    func cluster(of host: Int) -> Int { cluster(of: hosts[host].record?.decided) }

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
