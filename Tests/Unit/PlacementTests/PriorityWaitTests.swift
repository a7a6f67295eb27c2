// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Testing

@testable import Placement

@Suite("a move waits for scheduled runs") struct PriorityWaitTests {
    private let backup = ScheduledRun(name: "backup.service", id: 1)
    private let nextBackup = ScheduledRun(name: "backup.service", id: 2)

    /// Whether the move is delayed at each of these moments.
    private func delays(_ steps: (MoveReason?, [ScheduledRun], seconds: Int)...) -> [Bool] {
        var wait = PriorityWait()
        return steps.map { reason, runs, seconds in
            let move = reason.map { Move(successor: HostReport("b").id, reason: $0) }
            return wait.delays(move, for: runs, at: .zero + .seconds(seconds))
        }
    }

    @Test("only for those that were under way when it became due")
    func laterRuns() {
        #expect(delays((.priority, [backup], 0), (.priority, [nextBackup], 1)) == [true, false])
        #expect(delays((.priority, [], 0), (.priority, [backup], 1)) == [false, false])
    }

    @Test("for an hour at most, which begins again if the move was no longer due")
    func limit() {
        let runs = [backup]
        let hour = delays((.priority, runs, 0), (.priority, runs, 3_599), (.priority, runs, 3_600))
        #expect(hour == [true, true, false])
        let again = delays((.priority, runs, 0), (nil, runs, 1), (.priority, runs, 3_600))
        #expect(again == [true, false, true])
    }

    @Test("no other move waits", arguments: [MoveReason.noJob, .lostUnit, .unready("")])
    func otherMoves(reason: MoveReason) { #expect(delays((reason, [backup], 0)) == [false]) }
}
