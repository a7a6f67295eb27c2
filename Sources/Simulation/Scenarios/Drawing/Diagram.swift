// SPDX-License-Identifier: Apache-2.0

import Election

/// A space-time diagram as Lamport drew them: the hosts stand side by side, time runs downward, and each
/// message is an arrow. Hosts are given by their columns.
struct Diagram {
    /// What one row shows.
    enum Entry: Hashable {
        /// A message, in the row of its arrival, or of the moment when it is lost or held back.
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
        case frozen = "⋮"
        case down = " "
    }

    struct Row {
        /// The time since the diagram began.
        let time: TimeSpan
        let entry: Entry
        /// The receivers of the message, or the hosts of the event.
        var hosts: [Int]
        /// The state of each host when the row was added.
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

    /// Adds an entry. The messages of one broadcast share a row, and so do hosts with the same event at the
    /// same time.
    mutating func add(_ entry: Entry, on hosts: Int..., at time: TimeSpan) {
        if let index = indexOfRow(toShareWith: entry, at: time) {
            rows[index].hosts += hosts
        } else {
            rows.append(Row(time: time, entry: entry, hosts: hosts, states: states))
        }
    }

    /// Finds the latest row with the same entry and time. The search ends at a sentence or at the death of
    /// a host, because an entry must not appear to have come before them.
    private func indexOfRow(toShareWith entry: Entry, at time: TimeSpan) -> Int? {
        for (index, row) in rows.enumerated().reversed() {
            let hasHostDiedSince = zip(row.states, states).contains { then, now in
                then != .down && now == .down
            }
            if row.time != time || row.isNote || hasHostDiedSince { return nil }
            if row.entry == entry { return index }
        }
        return nil
    }

    var text: String { DiagramRenderer(self).text }
}
