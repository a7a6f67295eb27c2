// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The commands that recent decrees have carried out, as far as this run has learned them.
///
/// A decree names only the last command that was carried out, and a host may skip decrees
/// (R6, jumps). So the log also says how far back it is complete. Only within that range does a
/// missing entry prove that a command has not taken effect (R26, commands).
struct CommandLog: Hashable, Sendable {
    private struct Entry: Hashable, Sendable {
        let id: RequestID
        let slot: Slot
    }

    private var entries: [Entry] = []
    /// Every command that was carried out after this slot has an entry.
    private var completeAfter: Slot = 0

    private static let limit = 256

    /// Adds the command that this decree names, if it is new.
    ///
    /// - Parameter before: The previous newest decree; nil when the process starts.
    mutating func record(_ decree: Decree, after before: Decree?) {
        // If the last command is still the same, the skipped decrees have carried out none.
        guard let id = decree.state.lastRequest, id != before?.state.lastRequest else { return }
        if decree.slot - 1 != before?.slot { completeAfter = decree.slot }
        entries.append(Entry(id: id, slot: decree.slot))
        if entries.count > Self.limit {
            completeAfter = max(completeAfter, entries.removeFirst().slot)
        }
    }

    /// The first known decree that includes the effect of this command.
    func slot(of id: RequestID) -> Slot? { entries.last { $0.id == id }?.slot }

    func isComplete(after slot: Slot) -> Bool { slot >= completeAfter }
}
