// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// The fault `recovery`: a majority is lost, or seems to be, and an operator runs `electctl recover` on a
// survivor. That begins a new cluster. The old one may still run, and another survivor may be
// recovered as well:
//
//     first cluster   slot 7 ── 8 ── 9 ── …        its majority may still be there
//                          ├── 8′                  n1 is recovered, with its own epochs
//                          └─────── 9″             n3 is recovered too

extension World {
    /// The first cluster and three recovered ones.
    private static let clusterCountMax = 4
    /// What a correct wall clock shows when the world begins: a day in November 2004.
    private static let wallClockStart = TimeSpan.milliseconds(1 << 40)
    /// A wrong wall clock is off by a multiple of about 35 minutes, and by up to two years.
    private static let wallClockErrorUnit = TimeSpan.milliseconds(1 << 21)
    private static let wallClockErrorUnitsMax = 1 << 15

    /// Recovers the host, if it is fit for that. In half of the cases the majority is really lost first,
    /// and otherwise the operator is mistaken.
    mutating func recoverSurvivor(_ host: Int) {
        let isUsable =
            host < plan.memberCount && !hosts[host].isStarting && !hosts[host].staysDown
            && !hosts[host].isRemoved
        guard isUsable, history.newest != nil, histories.count < Self.clusterCountMax,
            !plan.leavesRecoveryToTrial
        else { return }
        if faultPRNG.flipCoin() { loseMajority(sparing: host) }
        runRecoverCommand(on: host)
    }

    /// Powers off other voters for good, until too few are left for a quorum.
    private mutating func loseMajority(sparing survivor: Int) {
        guard let quorum = hosts[survivor].record?.decided?.quorum else { return }
        var voterCount = quorum.voters.count
        for host in otherHosts(than: survivor) where quorum.contains(hosts[host].node) {
            guard voterCount >= quorum.needed else { return }
            powerOff(host)
            voterCount -= 1
            log(.hostLost, on: host, "IS LOST")
        }
    }

    /// Does what `electctl recover` does: it stops the daemon, and writes a root decree into its record.
    /// The decree keeps a random half of the other members. The daemon starts again even if the command
    /// fails.
    mutating func runRecoverCommand(on host: Int) {
        crash(host, losingPower: false)
        scheduleStart(of: host, within: plan.lease * 2)
        guard case .recovered(let record, let slots) = hosts[host].disk.read(as: hosts[host].node),
            let decided = record.decided
        else { return }
        let keptNames = decided.state.members
            .filter { $0.id != record.node && faultPRNG.flipCoin() }
            .map(\.id.name)
        let wallClock = drawWallClock()
        let root: Decree
        do throws(RecoveryDecreeError) {
            let state = try record.root(
                keeping: keptNames,
                after: decided,
                wallClock: UInt64(wallClock.wholeMilliseconds),
                speaking: hosts[host].protocolVersions
            )
            root = Decree(state, digest: MixDigest.self)
        } catch {
            return log(.recoveryRefused, on: host, "is not recovered: \(error)")
        }
        store(record.recovered(by: root), in: slots, on: host)
        log(
            .recovery,
            on: host,
            detail: root.epoch,
            "BEGINS A CLUSTER OF ITS OWN: slot=\(root.slot) epoch=\(root.epoch), "
                + "keeps \(keptNames.joined(separator: ", "))"
        )
        addCluster(root: root, parent: clusterIndex(of: decided))
        diskDidChange(on: host)
        scheduleJoins(of: keptNames)
    }

    /// Writes and syncs a record while the host's daemon is stopped.
    private mutating func store(_ record: Record, in slots: RecordSlots<MixDigest>, on host: Int) {
        var slots = slots
        let (renewed, writes) = slots.renew(record)
        for write in writes {
            hosts[host].disk.write(write)
            hosts[host].disk.sync()
        }
        hosts[host].syncedRecordID = renewed.id
    }

    /// The time since 1970 as the survivor's wall clock shows it, which is wrong in half of the cases.
    private mutating func drawWallClock() -> TimeSpan {
        let correct = Self.wallClockStart + now.elapsed
        if faultPRNG.flipCoin() { return correct }
        let limit = Self.wallClockErrorUnitsMax
        let units: Int = faultPRNG.pick((1 - limit)...limit)
        return correct + Self.wallClockErrorUnit * units
    }

    private mutating func addCluster(root: Decree, parent: Int) {
        tlaWriter?.endTrace(because: "a recovery")
        recoveriesAreApart(root: root, parent: parent)
        histories.append(GlobalHistory(root: root, parent: parent))
        registers.append(FencedRegister())
    }

    /// The operator sets up three in four of the kept hosts again, and neglects the others.
    private mutating func scheduleJoins(of names: [String]) {
        for host in hosts.indices
        where names.contains(hosts[host].node.name) && !faultPRNG.one(in: 4) {
            let delay = faultPRNG.pickLogUniform(Self.shortestDowntime...plan.lease * 8)
            schedule(.joinSurvivor(host: host), after: delay)
        }
    }

    mutating func joinSurvivor(_ host: Int) {
        if injectsFaults, !hosts[host].isStarting { joinAsNewHost(host) }
    }

    /// Empties the state directory of a host, so that it joins the recovered cluster as a new node.
    mutating func joinAsNewHost(_ host: Int) {
        crash(host, losingPower: false)
        hosts[host].staysDown = false
        createIdentity(on: host)
        log(.joinsSurvivor, on: host, detail: hosts[host].incarnation, "FOLLOWS, as a new host")
        scheduleStart(of: host, within: plan.lease * 2)
    }
}
