// SPDX-License-Identifier: Apache-2.0

import Election

/// The lines of a trace that explain its end, few enough for one screen: first faults, then actions
/// of hosts, then the last messages of Paxos, then four routine lines such as heartbeats.
package struct Story: Sendable {
    package let lines: [String]

    private enum Weight: Int, CaseIterable { case fault, action, message, routine }

    package init(_ trace: [String], rows: Int = 40) {
        var pages: [Substring: Substring] = [:]
        let weights = trace.map { Self.weight(of: $0, &pages) }
        var kept = Set<Int>()
        for weight in Weight.allCases {
            let from = weight == .routine ? max(trace.count - 4, 0) : 0
            for index in trace.indices[from...].reversed()
            where weights[index] == weight && kept.count < rows {
                kept.insert(index)
            }
        }
        lines = trace.indices.filter { kept.contains($0) }.map { trace[$0] }
    }

    private static func weight(of line: String, _ pages: inout [Substring: Substring]) -> Weight {
        let words = line.split(separator: " ", omittingEmptySubsequences: true)
        guard words.count > 2 else { return .action }
        if words[2] == "VIOLATED" || InjectedFault(line: line) != nil { return .fault }
        switch words[2] {
        case "page:":
            // A renewal changes only the last word.
            let said = line[words[2].startIndex..<(words.last?.startIndex ?? line.endIndex)]
            defer { pages[words[1]] = said }
            return pages[words[1]] == said ? .routine : .action
        case "hears":
            let kinds: Set<Substring> = [
                "prepare", "promise", "accept", "accepted", "decided", "release", "refuse",
            ]
            return words.count > 6 && kinds.contains(words[6]) ? .message : .routine
        case "writes", "lost:": return .routine
        default: return words[2].hasPrefix("#") ? .routine : .action
        }
    }
}
