// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Testing

@testable import Placement

@Suite("a leader that keeps missing its renewals") struct MissedRenewalsTests {
    /// Where the job goes if `b` is the only candidate.
    private func successor(_ change: (inout HostReport) -> Void) -> String? {
        let hosts = ThreeHosts {
            $0.a.install(HostReport.service, HostReport.address)
            $0.b.install(HostReport.service, HostReport.address)
            $0.a.shouldGiveWay = true
            change(&$0.b)
        }
        return hosts.placement.move(from: hosts.leader, among: [hosts.b.id])?.successor.name
    }

    @Test("its successor must be trusted, ready and up, and must have the whole job")
    func needsBetterHost() {
        #expect(successor { _ in } == "b")
        #expect(successor { $0.isSuspect = true } == nil)
        #expect(successor { $0.fail() } == nil)
        #expect(successor { $0.isUp = false } == nil)
        #expect(successor { $0.install() } == nil)
        #expect(successor { $0.install(HostReport.service) } == nil)
    }
}
