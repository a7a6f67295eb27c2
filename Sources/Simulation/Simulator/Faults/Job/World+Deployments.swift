// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// Restarts the program on the standbys, and then asks for a transfer.
    mutating func deploy() {
        guard let leader else { return }
        for host in hosts.indices where host != leader {
            end(.program, on: host, for: faultDice.pickLog(Self.second / 100...Self.second))
        }
        order(.transfer(to: nil), on: leader)
    }

    /// `electctl run` gets SIGTERM, and announces a planned stop. It is back a second later.
    mutating func terminateProgram(on host: Int) {
        trace.record(now, host, .signal, 1, "the program GETS SIGTERM")
        hosts[host].process?.job.control.readiness.announceStop(on: Self.holdConnection)
        end(.program, on: host, for: .seconds(1))
    }
}
