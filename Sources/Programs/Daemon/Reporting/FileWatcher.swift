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

internal import Linux
internal import Synchronization

/// A file that the daemon has open, and the warnings for its removal or replacement.
struct WatchedFile: Sendable {
    /// Whether the path still leads to the file that the daemon has opened.
    enum State {
        case unchanged, gone, replaced
    }

    let path: String
    private let file: FileIdentity?
    private let whenGone: String
    private let whenReplaced: String

    /// - Parameter whenGone: the consequence, and what to do.
    init(_ path: String, whenGone: String, whenReplaced: String? = nil) {
        self.path = path
        file = try? FileIdentity(path)
        self.whenGone = whenGone
        self.whenReplaced = whenReplaced ?? whenGone
    }

    func check() -> State {
        do throws(SystemError) {
            guard let file else { return .unchanged }
            guard let found = try FileIdentity(path) else { return .gone }
            return found == file ? .unchanged : .replaced
        } catch {
            return .unchanged
        }
    }

    func warning(_ state: State) -> String? {
        switch state {
        case .unchanged: nil
        case .gone: "\(path) is gone: \(whenGone)"
        case .replaced: "\(path) was replaced by another file: \(whenReplaced)"
        }
    }
}

extension WatchedFile {
    static func daemonFiles(state: String, runtime: String) -> [WatchedFile] {
        let page = WatchedFile(
            RuntimeFile.lease.path(in: runtime),
            whenGone: "programs of this host cannot see who leads; restart electd"
        )
        let socket = WatchedFile(
            RuntimeFile.socket.path(in: runtime),
            whenGone: "programs of this host cannot ask electd; restart it"
        )
        let record = WatchedFile(
            "\(state)/record",
            whenGone:
                "electd continues, but after its next start this host is like one with a new disk, "
                + "see 'A disk is lost' in electd-troubleshooting(7); restart no other host until "
                + "this one is a member again",
            whenReplaced:
                "the new file lacks the promises of this run; if a disk has been mounted there since, "
                + "restart electd, otherwise put the old file back first"
        )
        return [page, socket, record]
    }
}

/// Schedules the checks of the watched files, and reports each change once.
struct FileWatcher {
    private let files: [WatchedFile]
    private let results: CheckResults
    private var reported: [WatchedFile.State]
    private var checkAt: Instant
    /// The interval doubles, because each check wakes the worker thread of an otherwise idle
    /// daemon.
    private var interval = Self.intervalMin

    static let intervalMin = Span.seconds(5)
    static let intervalMax = Span.seconds(60)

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
