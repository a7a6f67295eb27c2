// SPDX-License-Identifier: Apache-2.0

struct TextPage {
    private let diagram: Diagram
    private let gap: Int
    private let margin: Int
    private var hosts: [Diagram.Line]
    private var lastTime: Int64?
    /// Whether the last row is empty.
    private var isRested = true
    private(set) var lines: [String] = []

    init(_ diagram: Diagram) {
        self.diagram = diagram
        var longest = 10
        for row in diagram.rows {
            if case .arrow(_, let label, _) = row.what { longest = max(longest, label.count) }
        }
        gap = longest + 7
        margin = diagram.showsTime ? 12 : 4
        hosts = diagram.first
        var head = blank(rows: false)
        for (index, name) in diagram.columns.enumerated() {
            put(name, at: x(index) - name.count / 2, in: &head)
        }
        emit(head)
        emit(blank())
    }

    private func x(_ host: Int) -> Int { margin + 2 + host * gap }

    /// A row with only the hosts' lines.
    private func blank(rows: Bool = true) -> [Character] {
        var row = [Character](repeating: " ", count: x(diagram.columns.count - 1) + 3)
        if rows { for (index, line) in hosts.enumerated() { row[x(index)] = line.rawValue } }
        return row
    }

    private func put(_ text: String, at start: Int, in row: inout [Character]) {
        for (offset, character) in text.enumerated() where start + offset >= 0 {
            while row.count <= start + offset { row.append(" ") }
            row[start + offset] = character
        }
    }

    private mutating func emit(_ row: [Character]) {
        var text = String(row)
        while text.hasSuffix(" ") { text.removeLast() }
        lines.append(text)
    }

    private mutating func emit(_ row: [Character], at time: Int64) {
        var row = row
        if diagram.showsTime, lastTime != time {
            let text = Self.clock(time)
            put(text, at: max(0, margin - 2 - text.count), in: &row)
        }
        lastTime = time
        emit(row)
    }

    mutating func close(_ lines: [Diagram.Line]) {
        hosts = lines
        emit(blank())
    }

    mutating func draw(_ row: Diagram.Row) {
        hosts = row.lines
        let names = row.hosts.sorted().map { diagram.columns[$0] }.joined(separator: " ")
        var line = blank()
        switch row.what {
        case .note(let text):
            if !isRested { emit(line) }
            put("── \(text) ", at: margin, in: &line)
        case .mark(let mark, let text):
            for host in row.hosts { line[x(host)] = mark.rawValue }
            put("   \(names): \(text)", at: line.count, in: &line)
        case .arrow(let from, let label, let fate):
            for to in row.hosts.sorted(by: { abs($0 - from) > abs($1 - from) }) {
                draw(label, fate, from: from, to: to, in: &line)
            }
            let isLeft = row.hosts.contains { $0 < from }
            let isRight = row.hosts.contains { $0 > from }
            line[x(from)] = isLeft && isRight ? "┼" : isRight ? "├" : "┤"
            if fate == .underWay { put("   to \(names): under way", at: line.count, in: &line) }
        }
        emit(line, at: row.at)
        if row.isNote { emit(blank()) }
        isRested = row.isNote
    }

    private func draw(
        _ label: String,
        _ fate: Diagram.Fate,
        from: Int,
        to: Int,
        in row: inout [Character]
    ) {
        let start = x(from)
        let end = x(to)
        let isRight = end > start
        let stroke: Character = fate == .came || fate == .lost ? "─" : "╌"
        let (low, high) = isRight ? (start + 1, end - 1) : (end + 1, start - 1)
        let heads: (Character, Character)
        switch fate {
        case .came, .cameLate: heads = ("▶", "◀")
        case .lost: heads = ("×", "×")
        case .underWay: heads = ("▷", "◁")
        }
        for index in low...high {
            let isLine = hosts.indices.contains { x($0) == index && hosts[$0] != .down }
            if row[index] != "▶" && row[index] != "◀" { row[index] = isLine ? "┼" : stroke }
        }
        row[isRight ? high : low] = isRight ? heads.0 : heads.1
        let label = " \(label) "
        put(label, at: isRight ? start + 2 : start - 2 - label.count + 1, in: &row)
    }

    /// Microseconds as milliseconds: `12.5 ms`.
    private static func clock(_ time: Int64) -> String {
        let fraction = (time % 1000) / 100
        return "\(time / 1000)" + (fraction == 0 ? "" : ".\(fraction)") + " ms"
    }
}
