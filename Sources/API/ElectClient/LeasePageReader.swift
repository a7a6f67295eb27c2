// SPDX-License-Identifier: Apache-2.0

public import Control
package import JobTypes
import Linux
import Synchronization
import SystemPackage

/// Answers "does this host lead right now?" without a system call.
///
/// electd writes the end of its lease into a memory-mapped page, so the answer stays right even if
/// electd is killed or suspended.
///
/// Prefer ``Electd/lead(program:socket:onOverrun:log:work:)`` for long-running work, because a
/// hand-over does not wait for a program that only reads the page.
///
/// ```swift
/// var page = try LeasePageReader()
/// // `epoch` is the one under which this work began.
/// if page.lease(guard: 20_000_000)?.epoch == epoch { write(order, epoch: epoch) }
/// ```
public struct LeasePageReader: ~Copyable {
    /// The right to act as the leader until a fixed time.
    public struct Lease: Hashable, Sendable {
        /// The fencing token: pass it along with each write.
        public var epoch: UInt64
        /// The end of the lease on `CLOCK_BOOTTIME`, in nanoseconds.
        public var validUntil: UInt64
    }

    /// The page of a default installation.
    public static let defaultPath = "/run/electd/lease"

    /// The page beside ``Electd/socket``, so that both belong to the same daemon.
    public static var usualPath: String { path(beside: Electd.socket) }

    package static func path(beside socket: String) -> String {
        RuntimeFile.lease.path(beside: socket)
    }

    private let path: String
    /// Nil if /proc hides it, as with `ProcSubset=pid`.
    private let bootID: (UInt64, UInt64)?
    private let clock: LeaseClock
    private var page: SharedMapping
    /// Whether the file is on tmpfs or ramfs. If so, it was written in this boot, even if a
    /// container shows a different boot ID.
    private var isInMemory: Bool
    private var openedAt: Instant
    /// The last fields that `readForRunningJob` has read while no write was in progress. The type
    /// is spelt `Optional`, because `?` implies a default value, which conflicts with the
    /// assignment to `self` in `init`.
    private var lastComplete: Optional<LeaseFields>

    /// Opens and maps the page.
    public init(path: String = LeasePageReader.usualPath) throws(ClientError) {
        do throws(SystemError) {
            self = try LeasePageReader(opening: path)
        } catch {
            throw .unreachable(socket: path, error.errno)
        }
    }

    /// Opens the page of the daemon that listens on this socket.
    package init(beside socket: String) throws(ClientError) {
        try self.init(path: Self.path(beside: socket))
    }

    private init(opening path: String) throws(SystemError) {
        let bytes = try? BootClock.bootID()
        let namespace = try BootClock.timeNamespace()
        var isInMemory = false
        let mapped = try LeasePageReader.map(path, isInMemory: &isInMemory)
        self.path = path
        bootID = bytes.map { (word($0[0..<8]), word($0[8..<16])) }
        clock = LeaseClock(namespace: namespace, shift: BootClock.offset())
        page = mapped
        self.isInMemory = isInMemory
        openedAt = .now()
        lastComplete = nil
    }

    /// Whether the times of the page are on a clock that differs from this process's.
    package var hasOtherClock: Bool { read()?.clock.agrees(with: clock) == false }

    /// Why this process cannot tell when the answers of the page expire, and what to do about it.
    package var obstacle: Problem? {
        Self.obstacle(at: path, hidesBoot: !isInMemory && bootID == nil, otherClock: hasOtherClock)
    }

    static func obstacle(at path: String, hidesBoot: Bool, otherClock: Bool) -> Problem? {
        func problem(_ cause: String, _ remedy: String) -> Problem {
            let message = "cannot tell when the lease ends, because \(cause)"
            return Problem(.noLeader, isFault: true, message, remedy: remedy)
        }
        if hidesBoot {
            let cause = "\(path) is not on a tmpfs, and /proc does not show the boot ID"
            return problem(cause, "if the unit has ProcSubset=pid, remove that setting")
        }
        let remedy = "run this program in a time namespace with the same offsets"
        return otherClock ? problem("the clock of electd has another offset", remedy) : nil
    }

    private func isOfThisBoot(_ seen: LeaseSnapshot) -> Bool {
        guard !isInMemory, let bootID else { return isInMemory }
        return seen.bootID == bootID
    }

    /// Whether electd would grant a hold although the lease is too near its end to start work.
    package func isRenewalLate(_ warning: JobEnd.Warning = .standard) -> Bool {
        guard let fields = read(), fields.answer == .leader else { return false }
        let now = Instant.now()
        let validUntil = Instant(fields.validUntil)
        let end = JobEnd(writtenAt: Instant(fields.writtenAt), validUntil: validUntil, warning)
        return end.stopAt <= now && now < validUntil
    }

    /// Reads the page for work under this hold. Returns nil if electd is frozen in the middle of a
    /// change, and the previous lease then still applies.
    ///
    /// The hold is examined last. In the other order, electd could restart in between, and a lease
    /// from a daemon that has never heard of the hold would extend the work.
    package mutating func read(under hold: inout some HoldConnection & ~Copyable) -> WorkReading? {
        guard let fields = readForRunningJob() else { return nil }
        let isHoldGranted: Bool = hold.isAnswered
        let restartedAt = Instant(page.load64(at: LeasePageLayout.restartedAtOffset, .acquire))
        return WorkReading(fields: fields, isHoldGranted: isHoldGranted, restartedAt: restartedAt)
    }

    /// Returns whether this host leads, with a lease that does not expire within `nanoseconds`. A
    /// hand-over can end it earlier, unless the program has a ``Hold``.
    ///
    /// - Parameter nanoseconds: the duration of the planned action, plus its possible delay.
    public mutating func leads(guard nanoseconds: Int64 = 0) -> Bool {
        lease(guard: nanoseconds) != nil
    }

    /// Returns this host's lease if it does not expire within `nanoseconds`. Returns nil in
    /// every case of doubt.
    ///
    /// Reads the whole page first and the clock after that. In the other order, a pause in between
    /// would make an expired lease look valid.
    public mutating func lease(guard nanoseconds: Int64 = 0) -> Lease? {
        precondition(nanoseconds >= 0, "a guard of \(nanoseconds) ns would lengthen the lease")
        guard let seen = readConsistently({ LeaseSnapshot($0) }) else { return nil }
        return lease(in: seen, guard: nanoseconds)
    }

    @inline(__always)
    private mutating func lease(in seen: LeaseSnapshot, guard nanoseconds: Int64) -> Lease? {
        let now = Instant.now()
        let isForeign = !seen.clock.agrees(with: clock)
        let isOurs =
            seen.answer == LeaseAnswer.leader.rawValue && !isForeign && isOfThisBoot(seen)
        let end = Instant(seen.validUntil)
        if isOurs, now + TimeSpan(nanoseconds: nanoseconds) < end {
            return Lease(epoch: seen.epoch, validUntil: seen.validUntil)
        }
        if seen.answer == LeaseAnswer.closed.rawValue || isForeign || end + .seconds(1) < now {
            reopen(now)
        }
        return nil
    }

    /// Returns all fields of the page, or nil if it cannot be read within 10 ms.
    public func read() -> LeaseFields? {
        readConsistently(Self.fields)
    }

    /// Returns the fields if this host leads. It is meant for a process that stops the job on nil,
    /// so it applies the checks of `lease(guard:)` to the more tolerant `readForRunningJob`.
    package mutating func leaseForRunningJob() -> LeaseFields? {
        guard let fields = readForRunningJob(), lease(in: LeaseSnapshot(fields), guard: 0) != nil
        else { return nil }
        return fields
    }

    /// Like `read`, but a daemon that is descheduled in the middle of a renewal does not hide the lease.
    ///
    /// Keeping the previous reading would not do: a caller may sleep until that reading ends, and the
    /// lease may have been withdrawn since. So this uses the half-written page, if only its times and
    /// its decree differ from a complete reading. Each time is one atomic word, and so has the old
    /// value or the new one. Both are valid, because the daemon publishes only leases that it has, and
    /// gives nothing up before its write is complete (R16, no cached answer).
    package mutating func readForRunningJob() -> LeaseFields? {
        if let fields = read() {
            lastComplete = fields
            return fields
        }
        guard var expected = lastComplete else { return nil }
        let fields = Self.fields(of: page)
        expected.decree = fields.decree
        expected.validUntil = fields.validUntil
        expected.writtenAt = fields.writtenAt
        // If a second reading differs, the daemon has resumed its write, so a normal read can
        // succeed.
        guard fields == Self.fields(of: page) else { return read() }
        return fields == expected ? fields : nil
    }

    private static func fields(of page: borrowing SharedMapping) -> LeaseFields {
        let words = (0..<LeasePageLayout.wordCount).map {
            page.load64(at: LeasePageLayout.wordsOffset + 8 * $0, .relaxed)
        }
        // The daemon stores the answer first, so a follower's times never appear under `leader`.
        atomicMemoryFence(ordering: .acquiring)
        let answer = page.load32(at: LeasePageLayout.answerOffset, .relaxed)
        return LeaseFields(answer: answer, words: words)
    }

    /// Reads under the sequence lock: a result counts if the sequence was even before, and
    /// unchanged after.
    private func readConsistently<Seen>(_ read: (borrowing SharedMapping) -> Seen) -> Seen? {
        var giveUpAt: Instant?
        while true {
            let before = page.load32(at: LeasePageLayout.sequenceOffset, .acquire)
            let seen = read(page)
            atomicMemoryFence(ordering: .acquiring)
            let after = page.load32(at: LeasePageLayout.sequenceOffset, .relaxed)
            if before == after, before & 1 == 0 { return seen }
            // The daemon may be suspended in the middle of a write.
            let now = Instant.now()
            if let giveUpAt, now >= giveUpAt { return nil }
            giveUpAt = giveUpAt ?? now + .milliseconds(10)
            CurrentProcess.yieldProcessor()
        }
    }

    /// Maps the file of this name again, at most every 10 ms, because a new daemon may have
    /// replaced it. Keeps the old page if there is no new one.
    private mutating func reopen(_ now: Instant) {
        guard now - openedAt >= .milliseconds(10) else { return }
        openedAt = now
        guard let mapped = try? LeasePageReader.map(path, isInMemory: &isInMemory) else { return }
        page = mapped
    }

    /// Opens the lease page. The user `electd` could replace it with a symbolic link to any file,
    /// so root opens it through `Directory`, which follows no links in another user's directory.
    private static func openFile(_ path: String) throws(SystemError) -> File {
        guard effectiveUser() == 0, path == self.path(beside: path) else {
            return try File.open(path)
        }
        let name = RuntimeFile.lease.rawValue
        let directory = try Directory.open("\(path.dropLast(name.count)).")
        return try directory.open(name)
    }

    private static func map(
        _ path: String,
        isInMemory: inout Bool
    ) throws(SystemError) -> SharedMapping {
        let file = try openFile(path)
        let page = try SharedMapping(file, count: LeasePageLayout.size, writable: false)
        guard page.load64(at: LeasePageLayout.magicOffset, .relaxed) == LeasePageLayout.magic else {
            throw SystemError("map", path, .badMessage)
        }
        isInMemory = file.isInMemory
        return page
    }
}

/// The fields that decide whether this host leads.
private struct LeaseSnapshot {
    var answer: UInt32
    var bootID: (UInt64, UInt64)
    var epoch: UInt64
    var validUntil: UInt64
    var clock: LeaseClock

    init(_ fields: LeaseFields) {
        answer = fields.answer.rawValue
        bootID = (word(fields.bootID[0..<8]), word(fields.bootID[8..<16]))
        epoch = fields.epoch
        validUntil = fields.validUntil
        clock = fields.clock
    }

    @inline(__always)
    init(_ page: borrowing SharedMapping) {
        answer = page.load32(at: LeasePageLayout.answerOffset, .relaxed)
        bootID = (
            page.load64(at: LeasePageLayout.bootIDOffset, .relaxed),
            page.load64(at: LeasePageLayout.bootIDOffset + 8, .relaxed)
        )
        epoch = page.load64(at: LeasePageLayout.epochOffset, .relaxed)
        validUntil = page.load64(at: LeasePageLayout.validUntilOffset, .relaxed)
        clock = LeaseClock(
            words: page.load64(at: LeasePageLayout.timeNamespaceOffset, .relaxed),
            page.load64(at: LeasePageLayout.clockShiftOffset, .relaxed),
            page.load64(at: LeasePageLayout.shiftNamespaceOffset, .relaxed)
        )
    }
}

func word(_ bytes: ArraySlice<UInt8>) -> UInt64 {
    bytes.reversed().reduce(0) { $0 << 8 | UInt64($1) }
}
