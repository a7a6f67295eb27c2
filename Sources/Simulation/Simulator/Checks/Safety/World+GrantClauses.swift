// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    func checkCounted(
        _ reply: Message.Body,
        of voter: NodeID,
        by host: Int,
        _ process: Process,
        in own: Int
    ) {
        switch reply {
        case .promise(let reply):
            for proposer in process.inspect({ $0.proposers }) {
                clearMeansNoVote(proposer, of: voter, for: reply.promise.slot, in: own)
            }
        case .ack, .accepted:
            guard !hosts[host].countsByDrift, let index = self.host(of: voter) else { return }
            for (ballot, until) in process.inspect({ $0.countedGrants(voter) }) {
                let grant = CountedGrant(
                    voter: voter,
                    ballot: ballot,
                    cluster: own,
                    host: host,
                    boot: hosts[host].boot,
                    until: until
                )
                hostRecords[index].counted.removeAll { $0.ballot == ballot }
                hostRecords[index].counted.append(grant)
            }
            if index != host, let other = hosts[index].process, other.isStarted {
                grantsBind(index, other.inspect { $0.voterState })
            }
        default: break
        }
    }

    // Grants.

    /// R7, R8, R15: a voter serves only one node while that node counts its grant, at the worst
    /// rates of both clocks, and even if it crashes now.
    func grantsBind(_ host: Int, _ state: VoterState) {
        for index in hostRecords[host].counted.indices.reversed() {
            let grant = hostRecords[host].counted[index]
            let owner = grant.ballot.owner
            let left = grant.until - local(grant.host)
            guard left > .zero, hosts[grant.host].boot == grant.boot,
                hosts[host].node == grant.voter, cluster(of: state.newest) == grant.cluster,
                history.released[owner] ?? .zero < grant.ballot
            else {
                hostRecords[host].counted.remove(at: index)
                continue
            }
            func check(_ place: StaticString, _ promised: Ballot, _ time: Span) {
                if promised.owner == owner, promised >= grant.ballot, left <= time * 9 / 11 {
                    return
                }
                violate(
                    "grantsBind",
                    "\(grant.ballot) counts \(grant.voter) for \(left) more, which is bound to "
                        + "\(promised) for \(time) \(place)"
                )
            }
            let end = max(state.holdoffUntil, state.grantedTo == owner ? state.grantUntil : .zero)
            check("in memory", state.promised, max(end - local(host), .zero))
            if let disk = hosts[host].memory {
                check("on disk", disk.record.promised, disk.record.maxLease)
            }
        }
    }

    /// R18, release: no run uses a released ballot again.
    func heldIsNotVoid(_ ballot: Ballot, on host: Int, _ process: Process) {
        guard ballot.owner == hosts[host].node, history.released[ballot.owner] ?? .zero < ballot
        else { return }
        history.released.set(ballot, of: ballot.owner)
        if process.inspect({ $0.proposers }).contains(where: { $0.ballot <= ballot })
            || process.answer(at: local(host)).standing == .leader
        {
            violate("heldIsNotVoid", "\(ballot.owner) releases \(ballot) and still uses it")
        }
        if let disk = hosts[host].memory, disk.record.promised < ballot {
            violate("heldIsNotVoid", "\(ballot.owner) releases \(ballot), which is not on its disk")
        }
    }
}
