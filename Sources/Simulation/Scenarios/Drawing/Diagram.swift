// SPDX-License-Identifier: Apache-2.0

/// A space-time diagram as Lamport drew them: hosts side by side, time downward, an arrow for each
/// message, from its sender to its receiver.
struct Diagram {
    let columns: [String]
    /// False for a story without timeouts.
    let showsTime: Bool
    /// The state of each host now, and when the diagram began.
    var lines: [Line]
    let first: [Line]
    private(set) var rows: [Row] = []

    enum What: Hashable {
        /// A message from this host, in the row of its arrival.
        case arrow(from: Int, String, Fate)
        /// An event on a host.
        case mark(Mark, String)
        /// A sentence of the script, written across the diagram.
        case note(String)
    }

    enum Fate {
        case came
        /// It arrived after a long delay.
        case cameLate
        case lost
        /// It has not arrived yet.
        case underWay
    }

    enum Mark: Character {
        case durable = "▪", stands = "●", learns = "◆", leads = "★", ceases = "☆", unsure = "?"
        case crashes = "✖", starts = "○", says = "»", breaks = "!"
    }

    /// The state of a host.
    enum Line: Character {
        case unsure = "┊", follows = "│", leads = "┃", down = " ", paused = "⋮"
    }

    struct Row {
        /// Microseconds since the story began.
        let at: Int64
        let what: What
        /// The receivers of the message, or the hosts of the event.
        var hosts: [Int]
        let lines: [Line]

        var isNote: Bool { if case .note = what { true } else { false } }
    }

    init(columns: [String], showsTime: Bool, lines: [Line]) {
        self.columns = columns
        self.showsTime = showsTime
        self.lines = lines
        first = lines
    }

    /// Messages of one broadcast share a row, and so do hosts with the same event at the same time.
    mutating func add(_ what: What, on hosts: Int..., at: Int64) {
        for index in rows.indices.reversed() {
            // No entry moves above a sentence, or above the end of a process.
            if rows[index].at != at || rows[index].isNote { break }
            if zip(rows[index].lines, lines).contains(where: { $0 != $1 && $1 == .down }) { break }
            if rows[index].what == what { return rows[index].hosts += hosts }
        }
        rows.append(Row(at: at, what: what, hosts: hosts, lines: lines))
    }

    /// The diagram as text, with a column for each host and a row for each event.
    var text: String {
        var page = TextPage(self)
        for row in rows { page.draw(row) }
        page.close(lines)
        return page.lines.joined(separator: "\n") + "\n"
    }
}
