// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import Glibc
import Linux
import Testing

@testable import Daemon

@Suite("watching the files of a run")
struct FileWatcherTests {
    private let directory: TemporaryDirectory
    private let file: String

    init() throws {
        directory = try TemporaryDirectory()
        file = try directory.replace("lease", with: [1])
    }

    private func makeWatcher() -> FileWatcher {
        let lease = WatchedFile(file, advice: "restart electd")
        let other = WatchedFile("\(directory.path)/never", advice: "make it")
        return FileWatcher([lease, other], at: .zero)
    }

    /// The warnings of a check at that time; nil if no check is due.
    private func poll(_ watcher: inout FileWatcher, at time: Instant) throws -> [String]? {
        guard let job = watcher.poll(at: time) else { return nil }
        let early = watcher.takeWarnings()
        #expect(early == [], "the worker has not checked yet")
        try job()
        return watcher.takeWarnings()
    }

    @Test("a missing or replaced file is reported once, with what to do")
    func story() throws {
        var watcher = makeWatcher()
        let kept = "\(directory.path)/kept"
        var time = Instant.zero
        func next() throws -> [String]? {
            time = time + FileWatcher.intervalMax
            return try poll(&watcher, at: time)
        }
        #expect(try next() == [])
        #expect(unsafe rename(file, kept) == 0)
        #expect(try next() == ["\(file) is gone: restart electd"])
        #expect(try next() == [])
        try directory.replace("lease", with: [1])
        let other = "\(file) was replaced by another file: restart electd"
        #expect(try next() == [other])
        #expect(unsafe rename(kept, file) == 0)
        #expect(try next() == [])
        try directory.replace("lease", with: [1])
        #expect(try next() == [other])
    }

    @Test("a missing directory counts as a missing file; a file that never existed is not reported")
    func directoryIsGone() throws {
        let place = WatchedFile("\(file)/record", advice: "no")
        #expect(place.check() == .unchanged)
        let inner = "\(directory.path)/inner"
        try #require(unsafe mkdir(inner, 0o700) == 0)
        let deep = try directory.replace("inner/record", with: [1])
        let record = WatchedFile(deep, advice: "restart electd")
        try #require(unsafe unlink(deep) == 0)
        try #require(unsafe rmdir(inner) == 0)
        #expect(record.check() == .gone)
    }

    @Test("only one check runs at a time, and not too often")
    func pauses() throws {
        var watcher = makeWatcher()
        let early = watcher.poll(at: .zero + FileWatcher.intervalMin - .milliseconds(1))
        #expect(early == nil)
        let first = watcher.poll(at: .zero + FileWatcher.intervalMin)
        let job = try #require(first)
        // The first check hangs, so no other one begins.
        let second = watcher.poll(at: .zero + FileWatcher.intervalMin * 9)
        #expect(second == nil)
        try job()
        let third = watcher.poll(at: .zero + FileWatcher.intervalMin * 9)
        #expect(third != nil)
    }

    @Test("checks become rarer, down to two a minute")
    func seldom() throws {
        var watcher = makeWatcher()
        var polls: [Int64] = []
        for second in 1...3600 {
            guard let job = watcher.poll(at: .zero + .seconds(second)) else { continue }
            try job()
            polls.append(Int64(second))
        }
        #expect(polls.prefix(5) == [5, 15, 35, 65, 95])
        #expect(zip(polls.dropFirst(3), polls.dropFirst(4)).allSatisfy { $1 - $0 == 30 })
    }
}
