// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials
import JobTypes

/// A decree in this host's history.
public struct HistoryEntry: Hashable, Sendable, Decodable {
    /// When this host learned it, for people: `2026-11-21T01:20:01Z`.
    public var time: String
    public var decree: UInt64
    public var epoch: UInt64
    public var leader: String
    /// The difference from the previous known decree.
    public var change: String
    /// A stable code for the reason.
    public var cause: String
    /// The member where an operator asked for the change; empty if it was automatic.
    public var askedBy: String
    /// Why the leader has changed, if `cause` does not say it all: `priority`.
    public var reason: String?
    /// True if this host was away when the decree was made, so that `time` may be much too late.
    package var wasLearnedLate: Bool?

    public init(
        time: String,
        decree: UInt64,
        epoch: UInt64,
        leader: String,
        change: String,
        cause: String,
        askedBy: String
    ) {
        self.time = time
        self.decree = decree
        self.epoch = epoch
        self.leader = leader
        self.change = change
        self.cause = cause
        self.askedBy = askedBy
    }

    /// Parses a line of the file. Returns nil if the line is damaged.
    public init?(line: some Sequence<UInt8>) {
        guard let entry = try? JSONDecoder().decode(HistoryEntry.self, from: Data(line)) else {
            return nil
        }
        self = entry
    }

    private enum CodingKeys: String, CodingKey {
        case time, decree, epoch, leader, change, cause, reason
        case askedBy = "asked_by"
        case wasLearnedLate = "learned_late"
    }
}

extension HistoryEntry: JSONWritable {
    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("time", time)
            writer.field("decree", decree)
            writer.field("epoch", epoch)
            writer.field("leader", leader)
            writer.field("change", change)
            writer.field("cause", cause)
            writer.field("asked_by", askedBy)
            if let reason { writer.field("reason", reason) }
            if let wasLearnedLate { writer.field("learned_late", wasLearnedLate) }
        }
    }
}

extension HistoryEntry {
    package var changeWithReason: String {
        change + (reason.map { " (\(MoveReason(text: $0).displayText))" } ?? "")
    }
}
