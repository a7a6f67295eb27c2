// SPDX-License-Identifier: Apache-2.0

import Election

/// The events of a run as a hash and, if needed, as text.
///
/// A class, because the text of an event is made from the world that owns the trace.
final class Trace {
    private(set) var hash: UInt64 = 0
    var sink: ((String) -> Void)?

    @inline(__always)
    func record(
        _ moment: Moment,
        _ host: Int,
        _ kind: TraceKind,
        _ detail: UInt64,
        _ text: @autoclosure () -> String
    ) {
        hash =
            MixDigest.stir(hash ^ UInt64(bitPattern: moment))
            &+ (UInt64(truncatingIfNeeded: host) << 56)
        hash = MixDigest.stir(hash ^ (kind.rawValue << 48)) ^ detail
        guard let sink else { return }
        sink(Trace.line(moment, host, text()))
    }

    static func line(_ moment: Moment, _ host: Int, _ text: String) -> String {
        let micro = moment / 1000
        var fraction = String(micro % 1000)
        fraction = String(repeating: "0", count: 3 - fraction.count) + fraction
        var time = "\(micro / 1000).\(fraction)"
        time = String(repeating: " ", count: max(0, 11 - time.count)) + time
        return "\(time)  \(host < 0 ? "--" : "n\(host + 1)")  \(text)"
    }
}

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

extension InjectedFault {
    package init?(line: String) {
        let words = line.split(separator: " ", omittingEmptySubsequences: true)
        guard words.count > 2, words[2].hasSuffix(":") else { return nil }
        let parts = words[2].dropLast().split(separator: ".")
        guard parts.count == 2, let number = Int(parts[1]),
            let fault = Fault.allCases.first(where: { "\($0)" == parts[0] })
        else { return nil }
        self.init(fault, number)
    }
}
