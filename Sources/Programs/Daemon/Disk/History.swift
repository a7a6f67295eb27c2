// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Election
import JobRules
import Linux
import Paxos
import RecordFormat

/// The recent decrees for `electctl history`, in memory and in the file `history`, one line each.
///
/// The worker thread appends the lines after its other writes, without a sync, because no vote
/// depends on them. After a power cut the next start drops an incomplete line, and adds the newest
/// decree if it is missing.
struct History: ~Copyable {
    private struct Line {
        /// The entry as JSON, so that a request needs no encoding.
        var json: [UInt8]
        let isAboutLocks: Bool
        /// Set if this process has added the entry. The boot clock time allows its timestamp to be
        /// corrected.
        var added: (entry: HistoryEntry, at: Instant)?
    }

    /// The entries, oldest first.
    private var entries: [Line] = []
    var lines: [[UInt8]] { entries.map(\.json) }
    let warning: String?
    /// The changes of leader from before this process started.
    let earlierMoves: [PlannedStops.LeaderChange]
    /// The entry for the most recent change of epoch; nil if the history shows no such change.
    private(set) var leaderChange: HistoryEntry?
    /// The first entry of the newest epoch, with its boot clock time if this process has added it.
    private var epochStart: (entry: HistoryEntry, at: Instant?)?
    /// The members that are down after a clean stop, and when this host learned that.
    private var stops: [String: Instant] = [:]

    /// When the host booted, in Unix seconds. It changes if the wall clock is set.
    private var bootTime: Int?
    private var last: ClusterState?
    private(set) var newest: HistoryEntry?
    private var linesInFile = 0
    private var needsRewriting = false
    private var hasLostLines = false
    private let file: HistoryFile

    /// How many entries about locks are kept, and how many others. The file is rewritten when it
    /// has this many evicted entries.
    static let count = 1024

    init(in path: String) throws(SystemError) {
        let file = HistoryFile(try Directory.open(path))
        let (found, isIntact, warning) = file.read()
        self.file = file
        self.warning = warning
        newest = found.last
        let leaderChanges = zip(found, found.dropFirst()).filter { $0.epoch != $1.epoch }
        leaderChange = leaderChanges.last?.1
        earlierMoves = leaderChanges.map { old, new in
            let time: Int = unixSeconds(timestamp: new.time) ?? 0
            return (from: old.leader, to: new.leader, reason: new.reason, unixTime: time)
        }
        let older = found.lastIndex { $0.epoch != found.last?.epoch } ?? -1
        epochStart = found[(older + 1)...].first.map { ($0, nil) }
        // Encode the entries again, which drops any keys that this release does not know.
        entries = zip(found, [nil] + found).map { entry, previous in
            Line(json: entry.json, isAboutLocks: entry.isAboutLocks(after: previous))
        }
        evictOldEntries()
        linesInFile = entries.count
        needsRewriting = !isIntact || found.count > entries.count
        for (previous, entry) in zip(found, found.dropFirst()) {
            noteStops(in: entry, after: previous, at: .zero)
        }
    }

    /// Whether a decree says that the member has stopped cleanly, and it has not been heard since.
    func showsStop(of member: View.MemberReachability) -> Bool {
        stops[member.id.name].map { member.heardAt ?? .zero <= $0 } ?? false
    }

    private mutating func noteStops(in entry: HistoryEntry, after: HistoryEntry?, at now: Instant) {
        // In the decrees that this host has missed, a member may have returned and crashed.
        guard after?.decree == entry.decree &- 1 else { return stops.removeAll() }
        let marksDown = Cause(name: entry.cause) == .down
        guard marksDown || !stops.isEmpty else { return }
        for case let part? in entry.memberEvents {
            switch part.event {
            case .stopped where marksDown: stops[part.name] = now
            case .up, .down, .removed, .forgotten: stops[part.name] = nil
            default: break
            }
        }
    }

    /// Entries about locks are counted separately, because a few busy hours would otherwise erase
    /// every failover.
    private mutating func evictOldEntries() {
        guard entries.count > Self.count else { return }
        let locks = entries.count(where: \.isAboutLocks)
        let others = entries.count - locks
        var excessLocks = locks - Self.count
        var excessOthers = others - Self.count
        entries.removeAll { line in
            if line.isAboutLocks { excessLocks -= 1 } else { excessOthers -= 1 }
            return (line.isAboutLocks ? excessLocks : excessOthers) >= 0
        }
    }

    /// Adds the decree found on disk at startup if the history lacks it, as after a crash or
    /// `electctl recover`. Returns the write that the worker thread must perform, if any.
    mutating func begin(_ decided: Decree?) -> Worker.Work? {
        guard let decided else { return needsRewriting ? rewrite() : nil }
        defer { last = decided.state }
        guard newest.map({ $0.decree < decided.slot }) ?? true else {
            return needsRewriting ? rewrite() : nil
        }
        // A recovery was made on this host, and takes effect with this start.
        return record(decided, isLate: decided.state.cause != .recovered, at: WallClock.seconds)
    }

    /// Corrects the timestamps written since the daemon started if the wall clock has been set
    /// since. A host without a hardware clock, for example, boots in 1970.
    mutating func correct(by seconds: Int, at now: Instant = .now()) -> Worker.Work? {
        setClock(seconds, at: now)
        return needsRewriting ? rewrite() : nil
    }

    /// The first entry of `epoch`, given that the wall clock now shows `seconds`. Returns nil
    /// unless it is the newest epoch of the history.
    mutating func start(of epoch: UInt64, by seconds: Int, at now: Instant) -> HistoryEntry? {
        setClock(seconds, at: now)
        return epochStart?.entry.epoch == epoch ? epochStart?.entry : nil
    }

    private mutating func setClock(_ seconds: Int, at now: Instant) {
        func uptime(_ at: Instant) -> Int { Int((at - Instant.zero).wholeSeconds) }
        let old = bootTime
        let new = seconds - uptime(now)
        bootTime = new
        // A difference of one second may come from rounding, and does not mean a clock step.
        guard let old, abs(new - old) > 1, entries.last?.added != nil else { return }
        if let at = epochStart?.at {
            epochStart?.entry.time = timestamp(unixSeconds: new + uptime(at))
        }
        for index in entries.indices {
            guard var added = entries[index].added else { continue }
            added.entry.time = timestamp(unixSeconds: new + uptime(added.at))
            entries[index].json = added.entry.json
        }
        needsRewriting = true
    }

    /// Describes what the newest decree has changed; empty if there was none since the start.
    var lastChange: String { entries.last?.added?.entry.changeWithReason ?? "" }

    /// Adds a decree, which must be on disk.
    mutating func record(
        _ decree: Decree,
        isLate: Bool = false,
        at seconds: Int,
        _ now: Instant = .now()
    ) -> Worker.Work {
        setClock(seconds, at: now)
        var entry = HistoryEntry(
            time: timestamp(unixSeconds: seconds),
            decree: decree.slot,
            epoch: decree.epoch,
            leader: decree.leader.name,
            change: DecreeChange.text(from: last, to: decree.state),
            cause: decree.state.cause.description,
            askedBy: decree.state.initiator.memberName ?? ""
        )
        entry.reason = decree.state.reason
        if isLate { entry.wasLearnedLate = true }
        if let newest, newest.epoch != decree.epoch {
            // The reason for the new leader was probably in a decree that this host has missed.
            if newest.decree + 1 < decree.slot, !decree.state.cause.namesLeader {
                entry.reason =
                    "unknown: this host has not seen that decree; see \(command: "electctl history") on another one"
            }
            leaderChange = entry
        }
        if newest?.epoch != decree.epoch { epochStart = (entry, now) }
        last = decree.state
        let json = entry.json
        let isAboutLocks = entry.isAboutLocks(after: newest)
        noteStops(in: entry, after: newest, at: now)
        newest = entry
        entries.append(Line(json: json, isAboutLocks: isAboutLocks, added: (entry, now)))
        evictOldEntries()
        if needsRewriting || linesInFile >= entries.count + Self.count { return rewrite() }
        linesInFile += 1
        let file = file
        let line = json + [UInt8(ascii: "\n")]
        return { () throws(SystemError) in try file.append(line) }
    }

    /// A line could not be written, so the next write replaces the whole file. Returns true the
    /// first time.
    mutating func recordWriteFailure() -> Bool {
        defer {
            needsRewriting = true
            hasLostLines = true
        }
        return !hasLostLines
    }

    private mutating func rewrite() -> Worker.Work {
        linesInFile = entries.count
        needsRewriting = false
        let file = file
        // Keep the start of the epoch for the next process, however many decrees have followed.
        var kept = lines
        if let start = epochStart?.entry.json, !kept.contains(start) { kept.insert(start, at: 0) }
        let bytes = kept.flatMap { $0 + [UInt8(ascii: "\n")] }
        return { () throws(SystemError) in try file.replace(bytes) }
    }
}

/// Reads and writes the file `history`. After the start, only the worker thread uses it.
private final class HistoryFile: Sendable {
    private let directory: Directory

    private static let name = StateFile.history.name
    private static let mode: UInt32 = 0o600
    /// The most bytes that are read, which is several times what electd ever writes to the file.
    private static let limit = 8 << 20

    init(_ directory: consuming Directory) { self.directory = directory }

    func read() -> (entries: [HistoryEntry], isIntact: Bool, warning: String?) {
        let bytes: [UInt8]
        do throws(SystemError) {
            guard try directory.contains(Self.name) else { return ([], true, nil) }
            bytes = try directory.contents(Self.name, limit: Self.limit)
        } catch {
            return ([], true, "\(error): the history cannot be read; nothing depends on it")
        }
        var isIntact = true
        var lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        // Any text after the last newline is an incomplete line.
        if let rest = lines.popLast(), !rest.isEmpty { isIntact = false }
        let entries = lines.compactMap { HistoryEntry(line: $0) }
        return (entries, isIntact && entries.count == lines.count, nil)
    }

    func append(_ line: [UInt8]) throws(SystemError) {
        guard try directory.contains(Self.name) else { return try replace(line) }
        let file = try directory.open(Self.name, .readWrite)
        try file.write(line, at: try file.size())
    }

    func replace(_ lines: [UInt8]) throws(SystemError) {
        try directory.replace(Self.name, with: lines, mode: Self.mode, durable: false)
    }
}

/// The differences between two decrees, as text for the history.
struct DecreeChange {
    private var parts: [String] = []

    static let nothing = "nothing"
    private static let lengthMax = 300

    static func text(from old: ClusterState?, to new: ClusterState) -> String {
        var change = DecreeChange()
        if let old {
            change.compare(old, new)
        } else {
            let members = new.members.map { member in
                member.role == .voter ? member.id.name : "\(member.id.name) (\(member.role))"
            }
            change.parts = ["members " + members.joined(separator: " ")]
        }
        guard !change.parts.isEmpty else { return nothing }
        let text = change.parts.joined(separator: ", ")
        return text.count <= lengthMax ? text : text.prefix(lengthMax) + "…"
    }

    private mutating func add(_ event: MemberEvent, of member: MemberEntry) {
        parts.append(event.text(of: member.id.name))
    }

    private mutating func compare(_ old: ClusterState, _ new: ClusterState) {
        if old.leader.name != new.leader.name {
            parts.append("leader \(old.leader) to \(new.leader)")
        }
        for member in new.members {
            if let was = old.member(named: member.id.name) {
                compare(was, member, hasStopped: new.cause == .down && new.initiator != .proposer)
            } else {
                add(.joined(as: member.role.onSocket), of: member)
            }
        }
        for member in old.members where new.member(named: member.id.name) == nil {
            let isForgotten =
                new.cause == .removed && new.initiator == .proposer && member.isEphemeral
            add(isForgotten ? .forgotten : .removed, of: member)
        }
        compare(old.settings, new.settings)
        for host in new.announced where !old.announced.contains(host) {
            parts.append("\(host.name) may join as \(host.role)")
        }
        for host in old.announced
        where !new.announced.contains(where: { $0.name == host.name })
            && new.member(named: host.name) == nil
        {
            parts.append("\(host.name) may no longer join")
        }
        if old.pause != new.pause {
            parts.append(
                new.pause.map { "paused for \(timeSpan($0.milliseconds))" } ?? "pause ended"
            )
        }
    }

    private mutating func compare(_ old: MemberEntry, _ new: MemberEntry, hasStopped: Bool) {
        let name = new.id.name
        if old.id.key != new.id.key { parts.append("\(name) has a new identity") }
        if old.role != new.role {
            add(.changedRole(from: old.role.onSocket, to: new.role.onSocket), of: new)
        }
        if old.isUp != new.isUp { add(new.isUp ? .up : hasStopped ? .stopped : .down, of: new) }
        if old.isDrained != new.isDrained { add(new.isDrained ? .drained : .undrained, of: new) }
        if old.priority != new.priority {
            parts.append("\(name) priority \(old.priority) to \(new.priority)")
        }
        if old.allAddresses != new.allAddresses {
            parts.append("\(name) at \(new.allAddresses.joined(separator: " "))")
        }
        let oldLocks = Set(old.claims.map(\.name))
        let newLocks = Set(new.claims.map(\.name))
        for lock in newLocks.subtracting(oldLocks).sorted() { add(.claims(lock: lock), of: new) }
        for lock in oldLocks.subtracting(newLocks).sorted() { add(.releases(lock: lock), of: new) }
        if old.userLabels != new.userLabels {
            let labels = new.userLabels.pairs.map { "\($0.key)=\($0.value)" }
            parts.append(
                labels.isEmpty
                    ? "\(name) without labels" : "\(name) labels \(labels.joined(separator: " "))"
            )
        }
    }

    private mutating func compare(_ old: Settings, _ new: Settings) {
        for setting in Setting.allCases where old[setting] != new[setting] {
            let text = { (value: UInt32) in
                setting.unit == .milliseconds ? timeSpan(value) : setting.text(value)
            }
            parts.append("\(setting.name) \(text(old[setting])) to \(text(new[setting]))")
        }
    }
}

extension HistoryEntry {
    /// The parts of `change`, which the file stores only as text; nil for a part of another kind.
    fileprivate var memberEvents: [(name: String, event: MemberEvent)?] {
        change.split(separator: ",").map { part in
            MemberEvent.parse(String(part.drop { $0 == " " }))
        }
    }

    /// Whether only locks have changed. A host that repeats its lock makes no visible change.
    fileprivate func isAboutLocks(after previous: HistoryEntry?) -> Bool {
        guard epoch == previous?.epoch, cause == Cause.settings.description else { return false }
        return memberEvents.allSatisfy { part in
            switch part?.event {
            case .claims, .releases: true
            default: change == DecreeChange.nothing
            }
        }
    }
}

extension Cause {
    /// Whether each decree with this cause begins an epoch.
    fileprivate var namesLeader: Bool {
        [.elected, .expired, .transfer, .stop, .unhealthy, .recovered].contains(self)
    }
}

/// Formats a duration as electctl does, such as `5min`.
private func timeSpan(_ milliseconds: some BinaryInteger) -> String {
    TimeSpan.milliseconds(milliseconds).timeSpan
}
