// SPDX-License-Identifier: Apache-2.0

import Election

/// A space-time diagram as Lamport drew them: the hosts stand side by side, time runs downward, and each
/// message is an arrow. Hosts are given by their columns.
struct Diagram {
    enum Entry: Hashable {
        /// A message, in the row of its arrival.
        case arrow(from: Int, label: String, Fate)
        /// An event on a host.
        case mark(Mark, String)
        /// A sentence of the script, written across the diagram.
        case note(String)
    }

    /// What has become of a message.
    enum Fate {
        case delivered, deliveredLate, lost, underWay
    }

    /// The symbol for an event on a host's line.
    enum Mark: Character {
        case start = "○"
        case crash = "✖"
        case sync = "▪"
        case candidacy = "●"
        case decision = "◆"
        case leaseBegins = "★"
        case leaseEnds = "☆"
        case unsure = "?"
        case otherEvent = "»"
        case trouble = "!"
    }

    /// The state of a host, and the stroke with which its line is drawn.
    enum HostState: Character {
        case leader = "┃"
        case follower = "│"
        case unsure = "┊"
        case paused = "⋮"
        case down = " "
    }

    struct Row {
        /// The time since the diagram began.
        let time: Span
        let entry: Entry
        /// The receivers of the message, or the hosts of the event.
        var hosts: [Int]
        let states: [HostState]

        var isNote: Bool { if case .note = entry { true } else { false } }
    }

    let hostNames: [String]
    /// False for a story without timeouts, whose times only give the order of its steps.
    let showsTime: Bool
    let initialStates: [HostState]
    /// The states with which the next row is drawn.
    var states: [HostState]
    private(set) var rows: [Row] = []

    init(hostNames: [String], states: [HostState], showsTime: Bool) {
        self.hostNames = hostNames
        self.showsTime = showsTime
        self.states = states
        initialStates = states
    }

    /// The messages of one broadcast share a row, and so do hosts with the same event at the same time.
    mutating func add(_ entry: Entry, on hosts: Int..., at time: Span) {
        for (index, row) in rows.enumerated().reversed() {
            // No entry moves above a sentence, or above the end of a process.
            let hasHostDiedSince = zip(row.states, states).contains { $0 != .down && $1 == .down }
            if row.time != time || row.isNote || hasHostDiedSince { break }
            if row.entry == entry { return rows[index].hosts += hosts }
        }
        rows.append(Row(time: time, entry: entry, hosts: hosts, states: states))
    }

    var text: String { DiagramRenderer(self).text }
}
