// SPDX-License-Identifier: Apache-2.0

import Election
import Linux
import Paxos
import StateStore
import RecordFormat
import Synchronization
import SystemPackage

/// Durable storage for records, which tests replace. A call may block, and only one thread calls at
/// a time.
protocol RecordDestination: AnyObject, Sendable {
    /// Writes the record over the older copy, and syncs it.
    func write(_ record: Record) throws(SystemError)

    /// Writes the last record over the other copy too, and syncs it.
    func mirror() throws(SystemError)
    /// Writes and syncs without changing anything, to show that the disk works.
    func test() throws(SystemError)
    /// Throws unless the next start would find the records that are written here.
    func checkPath() throws(SystemError)
}

/// Writes records on the worker thread, one at a time. The second copy follows after a delay, so
/// that it does not hold up the next record of an election:
///
///      loop     write #7 ───────────────── stored #7 ─── 15 ms delay ─── mirror
///      worker      └── copy A, sync ──────────┘                             └── copy B, sync
struct RecordWriter: ~Copyable {
    /// Work on the disk that no record depends on. The daemon continues if it fails.
    enum BackgroundTask: UInt64, CaseIterable {
        case history, clusterKeys, addressBook, movedMembers, outlivedSurvivors, leaveRequest
        case fileCheck

        /// The task's ID for the worker thread. IDs count down from the maximum, so that they
        /// cannot collide with writes of records, which use the record's number.
        fileprivate var workID: UInt64 { .max - rawValue }

        fileprivate init?(workID: UInt64) { self.init(rawValue: .max - workID) }
    }

    /// The result of a write that the worker thread has finished.
    enum Outcome: Equatable {
        case stored(RecordID)
        /// A write or a sync failed. It is never retried.
        case failed(SystemError)
        case backgroundTaskFailed(BackgroundTask, SystemError)
    }

    private let worker: Worker
    private let destination: any RecordDestination
    private var recordInProgress: RecordID?
    private var recordQueuedAt = Instant.zero
    private var mirrorAt: Instant?
    private(set) var syncs = Measurements()
    /// When the test of the disk that is under way began, and when the last one that passed ended.
    private var testingSince: Instant?
    private var passedTestAt: Instant?
    private var testError: SystemError?

    static let mirrorDelay = TimeSpan.milliseconds(15)
    private static let testLimit = TimeSpan.seconds(1)
    private static let testInterval = TimeSpan.milliseconds(500)
    /// A slow disk can still store a vote, so only a write that takes this long counts as hung.
    static let hangLimit = TimeSpan.seconds(30)
    private static let mirrorID: UInt64 = 0
    private static let testID: UInt64 = .max - UInt64(BackgroundTask.allCases.count)

    init(to destination: any RecordDestination) throws(SystemError) {
        worker = try Worker()
        self.destination = destination
    }

    var descriptor: FileDescriptor { worker.descriptor }

    /// A test that hangs counts only once a record waits behind it, so that a test cannot make the
    /// leader resign.
    var busySince: Instant? {
        guard let since = worker.busySince else { return nil }
        if since < testingSince ?? .never { return since }
        return isBusy ? max(since, recordQueuedAt) : nil
    }

    var isBusy: Bool { recordInProgress != nil }

    var deadline: Instant? { mirrorAt }

    mutating func write(_ record: Record) {
        invariant(
            recordInProgress == nil,
            "\(record.id) must not be written while \(recordInProgress, default: "") is being written"
        )
        invariant(record.id.number != Self.mirrorID, "a record without a number: \(record)")
        recordInProgress = record.id
        recordQueuedAt = .now()
        mirrorAt = nil
        let destination = destination
        worker.submit(id: record.id.number) { () throws(SystemError) in
            try destination.write(record)
        }
    }

    mutating func mirrorIfDue(at now: Instant) {
        guard let due = mirrorAt, due <= now else { return }
        mirrorAt = nil
        let destination = destination
        worker.submit(id: Self.mirrorID) { () throws(SystemError) in try destination.mirror() }
    }

    /// Begins a test of the disk. Heartbeats need no disk, so a failure would otherwise stay hidden
    /// until the next election.
    ///
    /// - Parameter writing: false to check only that the record is still in its place.
    mutating func testDisk(writing: Bool, at now: Instant) {
        guard testingSince == nil, !hasPassedTest(since: now - Self.testInterval) else { return }
        testingSince = now
        let destination = destination
        worker.submit(id: Self.testID) { () throws(SystemError) in
            try destination.checkPath()
            if writing { try destination.test() }
        }
    }

    private mutating func finishTest(_ completion: Completion) {
        testingSince = nil
        testError = completion.error
        if completion.error == nil, completion.duration <= Self.testLimit { passedTestAt = .now() }
    }

    /// Why this host cannot store its state; nil if it can. Every report about the disk comes from here.
    func fault(at now: Instant) -> String? {
        if let since = worker.busySince, now - since >= Self.hangLimit {
            return "a write has hung for more than \(Self.hangLimit.exactText)"
        }
        return testError.map { error in
            switch error.errno {
            case .noSuchFileOrDirectory: "\(error.subject) is gone"
            case RecordFile.replaced: "\(error.subject) was replaced by another file"
            default: "\(error)"
            }
        }
    }

    func hasPassedTest(since time: Instant) -> Bool { passedTestAt.map { $0 >= time } ?? false }

    /// Queues a background task for the worker thread, behind the writes that are already waiting.
    func submit(_ task: BackgroundTask, _ work: @escaping Worker.Work) {
        worker.submit(id: task.workID, work)
    }

    mutating func takeOutcomes() -> [Outcome] {
        var outcomes: [Outcome] = []
        for completion in worker.completions() {
            if completion.id == Self.testID {
                finishTest(completion)
            } else if let task = BackgroundTask(workID: completion.id) {
                if let error = completion.error {
                    outcomes.append(.backgroundTaskFailed(task, error))
                }
            } else if let error = completion.error {
                outcomes.append(.failed(error))
            } else if completion.id != Self.mirrorID {
                outcomes.append(.stored(RecordID(completion.id)))
                recordInProgress = nil
                syncs.record(completion.duration)
                mirrorAt = .now() + Self.mirrorDelay
            }
        }
        return outcomes
    }
}

/// The file `record` with its two copies. Only the worker thread uses it; the lock merely makes it
/// `Sendable`.
final class RecordFile: RecordDestination {
    private let file: File
    private let slots: Mutex<RecordSlots<SHA256Digest>>

    /// The error of `checkPath` if the path leads to another file.
    static let replaced = Errno.staleNFSFileHandle

    init(_ file: consuming File, _ slots: RecordSlots<SHA256Digest>) {
        self.file = file
        self.slots = Mutex(slots)
    }

    func write(_ record: Record) throws(SystemError) {
        let write = slots.withLock { $0.next(record) }
        try file.perform(write)
        slots.withLock { $0.done(write) }
    }

    /// Rewrites the first sector of the spare copy. Like a vote, and unlike a new file, that needs
    /// no free space. The daemon may survive a failure here, because the next record replaces this
    /// same copy as a whole.
    func test() throws(SystemError) {
        let offset = slots.withLock { $0.spare.offset }
        try file.write(file.read(at: offset, count: 512), at: offset)
        try file.sync()
    }

    /// Writes to an open file still succeed after it has been deleted or replaced.
    func checkPath() throws(SystemError) {
        guard FileIdentity(try FileSystem.status(of: file.path)) == FileIdentity(try file.status())
        else { throw SystemError("stat", file.path, Self.replaced) }
    }

    func mirror() throws(SystemError) {
        guard let write = slots.withLock({ $0.mirror() }) else { return }
        try file.perform(write)
        slots.withLock { $0.done(write) }
    }
}
