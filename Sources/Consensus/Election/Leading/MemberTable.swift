// SPDX-License-Identifier: Apache-2.0

import Paxos

// The leader tells all members what it knows about each of them. This table rarely changes, so it
// has a version, and a heartbeat carries only what is newer than the receiver's last ack:
//
//     leader ── version 7, the whole table ───────────▶ member
//     leader ◀───────────────────────────── has 7 ───── member
//     leader ── version 7, the member's own entry ────▶ member      while nothing happens
//     leader ── version 8, since 7: n5 is not ready ──▶ member      until it has 8
//
// Versions count within one ballot.

/// The part of the leader's table that a heartbeat carries instead of the whole: the entries that
/// changed after version `since`, and always the receiver's own entry.
public struct TableChanges: Hashable, Sendable {
    public var since: UInt64
    public var entries: [Change]

    public struct Change: Hashable, Sendable {
        /// The member's index in the decree of the heartbeat's slot.
        public var index: Int
        public var entry: Heartbeat.TableEntry

        public init(index: Int, entry: Heartbeat.TableEntry) {
            self.index = index
            self.entry = entry
        }
    }

    public init(since: UInt64, entries: [Change]) {
        self.since = since
        self.entries = entries
    }
}

/// The leader's table, and how much of it each member has.
struct SentTable: Hashable, Sendable {
    private struct Row: Hashable, Sendable {
        let node: NodeID
        let votes: Bool
        var entry: Heartbeat.TableEntry
        /// The last version in which the entry changed.
        var changedIn: UInt64
        /// Like `changedIn`, but it ignores changes of an observer's write number. Every decree
        /// changes all of those numbers, and only voters need them, so they are not sent to other
        /// observers as changes (R23, copies and old images).
        var changedForAllIn: UInt64
        var acknowledged: UInt64?
    }

    private var ballot = Ballot.zero
    private var slot: Slot = 0
    private var version: UInt64 = 0
    private var rows: [Row] = []

    /// Updates the rows and their versions from the full table of a heartbeat about to be sent.
    mutating func update(to heartbeat: Heartbeat, of members: [MemberEntry]) {
        if ballot != heartbeat.ballot { self = SentTable() }
        let next = version + 1
        if slot != heartbeat.slot {
            // A newly promoted voter gets a fresh row, and so receives the whole table again. As an
            // observer it was not sent the other observers' write numbers.
            rows = zip(members, heartbeat.table).map { member, entry in
                rows.first { $0.node == member.id && $0.votes == member.role.votes }
                    ?? Row(
                        node: member.id,
                        votes: member.role.votes,
                        entry: entry,
                        changedIn: next,
                        changedForAllIn: next
                    )
            }
            ballot = heartbeat.ballot
            slot = heartbeat.slot
            version = next
        }
        for (index, entry) in heartbeat.table.enumerated() where entry != rows[index].entry {
            rows[index].entry.writeNumber = entry.writeNumber
            if rows[index].votes || rows[index].entry != entry {
                rows[index].changedForAllIn = next
            }
            rows[index].entry = entry
            rows[index].changedIn = next
            version = next
        }
    }

    mutating func acknowledged(_ ack: Ack, by node: NodeID) {
        guard ack.ballot == ballot, ack.slot == slot, ack.tableVersion ?? 0 <= version,
            let index = index(of: node)
        else { return }
        rows[index].acknowledged = ack.tableVersion
    }

    /// Makes the next heartbeat to the node carry the whole table, because it may have restarted.
    mutating func startOver(for node: NodeID) {
        if let index = index(of: node) { rows[index].acknowledged = nil }
    }

    /// Returns the heartbeat of the last `update` without the entries that the node has.
    func shorten(_ whole: Heartbeat, for node: NodeID) -> Heartbeat {
        var heartbeat = whole
        heartbeat.tableVersion = version
        guard let own = index(of: node), let since = rows[own].acknowledged else {
            return heartbeat
        }
        let votes = rows[own].votes
        let indices = rows.indices.filter {
            $0 == own || (votes ? rows[$0].changedIn : rows[$0].changedForAllIn) > since
        }
        // If most entries have changed, send the whole table, which takes about half as many bytes
        // per entry.
        guard indices.count <= rows.count / 2 else { return heartbeat }
        heartbeat.table = []
        heartbeat.changes = TableChanges(
            since: since,
            entries: indices.map { TableChanges.Change(index: $0, entry: rows[$0].entry) }
        )
        return heartbeat
    }

    private func index(of node: NodeID) -> Int? { rows.indices.first { rows[$0].node == node } }
}

/// A follower's copy of the leader's table.
struct HeardTable: Hashable, Sendable {
    private var ballot = Ballot.zero
    private var slot: Slot = 0
    private var version: UInt64?
    private var nodes: [NodeID] = []
    private var entries: [Heartbeat.TableEntry] = []

    func version(under ballot: Ballot) -> UInt64? { ballot == self.ballot ? version : nil }

    /// Updates this copy from a heartbeat, and returns an entry for each member. Returns nil if
    /// this host has missed a change. Its ack then carries no version, which makes the leader send
    /// the whole table.
    mutating func merge(_ heartbeat: Heartbeat, of members: [MemberEntry]) -> [Heartbeat
        .TableEntry]?
    {
        if let own = version(under: heartbeat.ballot), let sent = heartbeat.tableVersion,
            sent < own, heartbeat.slot == slot
        {
            // A newer heartbeat has overtaken this one.
            return entries
        }
        let table = wholeTable(of: heartbeat, members)
        guard table.count == members.count else {
            self = HeardTable()
            return nil
        }
        if slot != heartbeat.slot { nodes = members.map(\.id) }
        ballot = heartbeat.ballot
        slot = heartbeat.slot
        version = heartbeat.tableVersion
        entries = table
        return table
    }

    /// Rebuilds the full table from a heartbeat and this copy. If that fails, the result has fewer
    /// entries than there are members.
    private func wholeTable(of heartbeat: Heartbeat, _ members: [MemberEntry]) -> [Heartbeat
        .TableEntry]
    {
        guard let changes = heartbeat.changes else { return heartbeat.table }
        guard let own = version(under: heartbeat.ballot), changes.since <= own else { return [] }
        // The implicit conversion would cast each entry at run time.
        var table: [Heartbeat.TableEntry?] = entries.map(Optional.some)
        if slot != heartbeat.slot {
            table = members.map { member in nodes.firstIndex(of: member.id).map { entries[$0] } }
        }
        for change in changes.entries {
            guard table.indices.contains(change.index) else { return [] }
            table[change.index] = change.entry
        }
        return table.compactMap { $0 }
    }
}
