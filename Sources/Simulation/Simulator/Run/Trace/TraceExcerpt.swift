// SPDX-License-Identifier: Apache-2.0

/// The lines of a trace that explain its end, few enough for one screen.
///
/// The violation and the faults have precedence. Any room that they leave goes to the actions of hosts,
/// then to the messages of Paxos, and finally to routine lines. Later lines are preferred to earlier ones.
package struct TraceExcerpt: Sendable {
    /// The groups of lines, the most important first.
    private enum Rank: CaseIterable {
        case cause, action, paxosMessage, routine

        init(_ topic: TraceLine.Topic) {
            switch topic {
            case .violation, .fault: self = .cause
            case .action: self = .action
            case .paxosMessage: self = .paxosMessage
            case .routine: self = .routine
            }
        }
    }

    /// A routine line is kept only if it is among so many last lines of the trace.
    private static let routineWindow = 4

    /// The lines in their original order.
    package let lines: [TraceLine]

    package init(_ trace: [TraceLine], lineCountMax: Int = 40) {
        let indicesByImportance = Rank.allCases.flatMap { rank in
            let window = rank == .routine ? trace.indices.suffix(Self.routineWindow) : trace.indices
            return window.reversed().filter { Rank(trace[$0].topic) == rank }
        }
        lines = indicesByImportance.prefix(lineCountMax).sorted().map { trace[$0] }
    }
}
