// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Hosts of the initial list lose their disks and run `electctl init` again, as containers do. The
// random fault keeps the assumptions of the proof's step `lose_disk`, so the rules alone must be safe.
// The trial breaks them, so only the founders' listening prevents a second cluster (R10, founding).

extension World {
    var listedHosts: ArraySlice<Host> { hosts.prefix(plan.founderCount) }

    /// Whether a majority of the first decree's voters would still have their first identities.
    func keepsFirstVoters(without lost: Int? = nil) -> Bool {
        let voters = listedHosts.filter(\.member.role.votes)
        return voters.count { $0.incarnation == 0 && $0.index != lost } * 2 > voters.count
    }

    /// The fault `initAgain`.
    mutating func wipeDiskAndRunInit(on host: Int) {
        guard hosts[host].process?.isStarted == true else { return }
        let isDecreeKept = listedHosts.contains { $0.index != host && $0.record?.decided != nil }
        let isAssumed =
            history.steadyFounders == nil ? keepsFirstVoters(without: host) : isDecreeKept
        guard isAssumed, history.newest == nil || canElect(withoutDiskOf: host) else { return }
        runInitOnEmptyDisk(of: host)
        scheduleStart(of: host, within: plan.longestDowntime)
    }

    /// All listed hosts lose their disks at once, while a member that has joined later keeps running.
    mutating func playForgottenClusterTrial() {
        guard suitsForgottenClusterTrial else { return }
        faultPRNG = PRNG(seed: plan.seed, stream: .initAgain)
        // Unlike the daemon, a simulated host calls a missing member only once the lease has run out.
        let downtime = plan.lease * 3 + faultPRNG.pick(TimeSpan.zero...TimeSpan.seconds(1))
        for host in 0..<plan.founderCount {
            runInitOnEmptyDisk(of: host)
            schedule(.startDaemon(host: host), after: downtime)
        }
        advance(by: downtime + plan.settings.listeningTime + plan.lease * 4)
    }

    /// A listed host must still be a member, at its first address, because nobody calls it otherwise.
    /// The TLA+ model does not know that founders listen.
    private var suitsForgottenClusterTrial: Bool {
        guard plan.has(.initAgain), violation == nil, tlaWriter == nil, plan.profile != .far,
            hostsAgree, let decree = history.newest
        else { return false }
        let isCalled = listedHosts.contains { host in
            decree.state.member(named: host.node.name)?.role.votes == true && !host.staysDown
        }
        let hasLaterMember = hosts.dropFirst(plan.founderCount).contains { host in
            decree.state.member(host.node) != nil && host.process != nil
        }
        return isCalled && hasLaterMember && hosts.allSatisfy(\.hasFirstAddress)
    }

    private mutating func runInitOnEmptyDisk(of host: Int) {
        crash(host, losingPower: faultPRNG.flipCoin())
        createIdentity(on: host, origin: .bootstrap(plan.initialList))
        log(.diskLost, on: host, detail: hosts[host].incarnation, "DISK LOST, and init runs again")
    }
}
