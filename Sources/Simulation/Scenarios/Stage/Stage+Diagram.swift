// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a stage fills the diagram of a scenario. Most entries come from the log; see `Stage+Log.swift`.

extension Stage {
    func beginDiagram() {
        diagram = Diagram(hostNames: hosts.map(\.label), states: hostStates, showsTime: true)
        diagramStart = now
    }

    /// Writes a sentence across the diagram.
    func drawNote(_ text: String) {
        diagram.states = hostStates
        diagram.add(.note(text), at: now - diagramStart)
    }

    /// Marks a sync that makes a vote or a promise durable. A promise to the host itself is left out,
    /// because the diagram already shows its candidacy.
    func drawSync(of record: Record, on host: Host) {
        if let accepted = record.accepted, accepted != host.record.accepted {
            draw(
                .mark(.sync, "accepted \(accepted.value.slot) by \(accepted.ballot), on disk"),
                on: host
            )
        } else if record.promised != host.record.promised, record.promised.owner != record.node {
            draw(.mark(.sync, "promised \(record.promised), on disk"), on: host)
        }
    }

    var hostStates: [Diagram.HostState] {
        hosts.map { host in
            if host.replica == nil { return .down }
            if host.isPaused { return .paused }
            switch host.page.standing {
            case .leader: return .leader
            case .follower: return .follower
            case .unsure: return .unsure
            }
        }
    }

    func draw(_ entry: Diagram.Entry, on host: Host) {
        diagram.states = hostStates
        diagram.add(entry, on: host.index, at: now - diagramStart)
    }
}
