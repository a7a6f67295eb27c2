// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension Stage {
    /// The process is killed. A write that is under way is lost.
    func crash(_ host: Host) {
        host.die()
        annotate(host, .crashes, "is killed")
    }

    func resume(_ host: Host) {
        host.isPaused = false
        annotate(host, .starts, "continues, " + (host.leads(now) ? "leading" : "not leading"))
        if let deadline = host.replica?.deadline, deadline <= host.clock(now) {
            step(host, .deadline)
        }
        let inbox = host.inbox
        host.inbox = []
        for letter in inbox { arrive(letter) }
    }

    /// The disk is lost. The process ends, and the next one has a new identity.
    func wipe(_ host: Host) {
        if host.replica != nil { crash(host) }
        annotate(host, .breaks, "loses its disk")
        host.member.id = host.member.id.rekeyed(by: 1)
        host.record = Record(node: host.member.id, origin: .join)
        host.page = .unsure
        host.jobMemory = nil
    }
}
