// SPDX-License-Identifier: Apache-2.0

// A clean-up may delete or replace an open file. No write fails then, but programs no longer find
// the file:
//
//      /run/electd/lease ──▶ inode 7      the daemon writes to 7
//             ╲
//              ──▶ inode 9, or nothing    programs read this
//
// So electd checks now and then whether the names still lead to its files. The worker does this,
// because a disk may hang.

import Linux
import Synchronization

/// Schedules the checks of the watched files, and reports each change once.
struct FileWatcher {
    private let files: [WatchedFile]
    private let results: CheckResults
    private var reported: [WatchedFile.State]
    private var checkAt: Instant
    /// The interval doubles, because each check wakes the worker thread of an otherwise idle
    /// daemon, and comes with a test of the disk.
    private var interval = Self.intervalMin

    static let intervalMin = TimeSpan.seconds(5)
    static let intervalMax = TimeSpan.seconds(30)

    init(_ files: [WatchedFile], at now: Instant) {
        self.files = files
        results = CheckResults()
        reported = files.map { _ in .unchanged }
        checkAt = now + interval
    }

    mutating func poll(at now: Instant) -> Worker.Work? {
        guard checkAt <= now, results.begin() else { return nil }
        interval = Backoff(from: Self.intervalMin, to: Self.intervalMax).delay(after: interval)
        checkAt = now + interval
        let files = files
        let results = results
        return { () throws(SystemError) in results.end(files.map { $0.check() }) }
    }

    mutating func takeWarnings() -> [String] {
        guard let found = results.take() else { return [] }
        defer { reported = found }
        return files.indices.compactMap { index in
            found[index] == reported[index] ? nil : files[index].warning(found[index])
        }
    }
}

/// Passes the results of a check from the worker thread to the event loop.
private final class CheckResults: Sendable {
    private let state = Mutex<(isUnderWay: Bool, found: [WatchedFile.State]?)>((false, nil))

    func begin() -> Bool {
        state.withLock { state in
            defer { state.isUnderWay = true }
            return !state.isUnderWay
        }
    }

    func end(_ found: [WatchedFile.State]) { state.withLock { $0 = (false, found) } }

    func take() -> [WatchedFile.State]? {
        state.withLock { state in
            defer { state.found = nil }
            return state.found
        }
    }
}
