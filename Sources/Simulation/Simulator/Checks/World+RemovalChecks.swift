// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos
import RecordFormat

extension World {
    /// A removed host leaves if a majority of the next voters is up (R22). A host whose disk never
    /// had a decree with it as a member may ask to join instead.
    func removedHostsLeave() {
        waive(.strandedHost, if: hosts.contains { removal(of: $0) != nil && !mustLeave($0) })
        guard let node = remainingHost else { return }
        violate("removedHostsLeave", "\(node) was removed and does not exit")
    }

    var remainingHost: NodeID? { hosts.first(where: mustLeave)?.node }

    /// The decree that has removed a host that still runs. A host that was forgotten asks to join
    /// again, which `hostsGetIn` checks.
    func removal(of host: Host) -> Decree? {
        let node = host.node
        let history = histories[cluster(of: host.index)]
        guard host.process != nil, !plan.has(.turnover), let record = host.record,
            record.promised > .zero || record.decided?.state.member(node) != nil,
            history.newest?.state.member(node) == nil,
            let last = history.chosen.last(where: { $0.state.member(node) != nil })
        else { return nil }
        return history.chosen(last.slot + 1)
    }

    private func mustLeave(_ host: Host) -> Bool {
        let own = cluster(of: host.index)
        guard let removal = removal(of: host), let newest = histories[own].newest,
            // After a recovery, the cluster that was left may have no majority for this.
            histories.count == 1 || isElectable(own),
            removal.quorum.isMet(where: { voter in
                hosts.contains {
                    $0.node == voter && $0.process != nil && cluster(of: $0.index) == own
                }
            })
        else { return false }
        // The members no longer contact the removed host, so it must find one of them.
        return !plan.has(.move) || hosts.contains { isFound($0, by: host, in: newest) }
    }

    private func isFound(_ member: Host, by host: Host, in newest: Decree) -> Bool {
        member.process != nil && newest.state.member(member.node) != nil
            && (member.move == 0 || knows(host.index, member.index))
    }

    /// A host that the cluster has forgotten does not exit.
    func forgottenHostsStay(_ host: Int) {
        let node = hosts[host].node
        guard !commands.leavers.contains(node) else { return }
        guard let last = history.chosen.last(where: { $0.state.member(node) != nil }),
            let next = history.chosen(last.slot + 1)?.state, next.cause == .removed,
            next.initiator == .proposer
        else { return }
        violate("hostsGetIn", "\(node) was forgotten in slot \(next.slot), and exits")
    }

    /// R22, leaving.
    func goesNotTooEarly(_ host: Int) {
        guard let decree = hosts[host].record?.decided,
            let before = histories[cluster(of: decree)].chosen(decree.slot - 1),
            before.quorum.contains(hosts[host].node)
        else { return }
        // A voter may have lost its disk since it reported the decree.
        let stored = histories[cluster(of: decree)].stored
        if !decree.quorum.isMet(where: { stored[$0] ?? 0 >= decree.slot }) {
            violate(
                "removedVotersStay",
                "\(hosts[host].node) exits before the new voters have slot \(decree.slot) on disk"
            )
        }
    }
}
