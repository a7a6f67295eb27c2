// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat
import Session
import Wire

extension World {
    func hasRoom(for bytes: Int) -> Bool {
        (history.newest?.bytes.count ?? 0) + bytes <= plan.limits.decreeSizeBudget
    }

    /// A decree records the new address of a member.
    func movedHostsAreWrittenDown() {
        if addressesAreWritten { return }
        let moved = hosts.filter { $0.move > 0 }
        let lost = moved.map { "\($0.node) is at \($0.place.text)" }
        violate("movedHostsAreWrittenDown", lost.joined(separator: ", "))
    }

    var isPaused: Bool { history.newest?.state.pause != nil }

    /// A member that runs alone is exempt, because a host learns its own address from others. So
    /// is a full decree.
    var addressesAreWritten: Bool {
        guard plan.has(.move), hasRoom(for: 16) else { return true }
        return hosts.allSatisfy { host in
            let own = cluster(of: host.index)
            guard let newest = histories[own].newest else { return true }
            return host.move == 0 || host.process == nil || !isElectable(own)
                || newest.state.member(host.node) == nil || isAlone(host, by: newest)
                || isWritten(host.place, of: host.index, in: newest)
        }
    }

    private func isAlone(_ host: Host, by decree: Decree) -> Bool {
        !hosts.contains { other in
            other.index != host.index && other.process != nil
                && decree.state.member(other.node) != nil
                && cluster(of: other.index) == cluster(of: host.index)
        }
    }
}
