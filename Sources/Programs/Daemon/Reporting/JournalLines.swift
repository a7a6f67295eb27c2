// SPDX-License-Identifier: Apache-2.0

// If the journal reads standard error, electd sends entries with fields to the journal's socket.
// Without that socket it writes lines with a priority in front (sd-daemon(3)). A journal that hangs
// must not block the daemon: lines are dropped, and the next line reports how many.

import Config
import Control
import Election
import Glibc
import Linux
import Paxos
import SystemPackage
import Systemd

/// Writes to the journal or to standard error, and drops a line instead of blocking.
struct JournalLines: ~Copyable {
    private let descriptor: Int32
    private let hasPriorities: Bool
    private let entries: UnixDatagram?
    /// Whether lines begin with the time. The reader of a pipe, such as Docker, adds its own.
    private var hasTimes = false
    private var lost = 0

    init(_ environment: RunEnvironment) {
        descriptor = STDERR_FILENO
        hasPriorities = environment.hasJournal
        let stream = FileDescriptor.standardError
        hasTimes = stream.isTerminal || (try? stream.stat())?.type == .regular
        entries = hasPriorities ? try? UnixDatagram(to: JournalEntry.socketPath) : nil
    }

    /// Sends structured entries, and falls back to the descriptor while the journal is unavailable.
    init(entries: consuming UnixDatagram? = nil, descriptor: Int32, hasPriorities: Bool = true) {
        self.descriptor = descriptor
        self.hasPriorities = hasPriorities
        self.entries = consume entries
    }

    /// Each line of the text becomes an entry.
    mutating func log(_ priority: Priority, _ text: String, _ fields: [JournalField] = []) {
        for line in text.split(separator: "\n") {
            let line = line.printable
            switch logEntry(priority, line, fields) {
            case .bytes: break
            case .wouldBlock: lost += 1
            case .closed: logLine(priority, line)
            }
        }
    }

    private mutating func logEntry(
        _ priority: Priority,
        _ line: String,
        _ fields: [JournalField]
    ) -> SocketResult {
        if entries == nil { return .closed }
        if lost > 0, case .bytes = send(.warning, lossNotice, []) { lost = 0 }
        return send(priority, line, fields)
    }

    private var lossNotice: String { "\(lost) lines were lost before this one" }

    private func send(_ priority: Priority, _ line: String, _ fields: [JournalField])
        -> SocketResult
    {
        var entry = JournalEntry()
        entry.add("MESSAGE", line)
        entry.add("PRIORITY", String(priority.rawValue))
        entry.add("SYSLOG_IDENTIFIER", "electd")
        for field in fields { entry.add(field.name, field.value) }
        return entries?.send(entry.bytes) ?? .closed
    }

    private mutating func logLine(_ priority: Priority, _ line: String) {
        let stream = FileDescriptor(rawValue: descriptor)
        guard stream.isWritable else {
            lost += 1
            return
        }
        var text = ""
        if lost > 0 { text += prefix(.warning) + lossNotice + "\n" }
        text += prefix(priority) + line
        // Truncate to PIPE_BUF, which a writable pipe accepts without blocking.
        let bytes = text.utf8.prefix(4095) + [UInt8(ascii: "\n")]
        lost = stream.writeOnce(bytes) ? 0 : lost + 1
    }

    private func prefix(_ priority: Priority) -> String {
        if hasPriorities { return "<\(priority.rawValue)>" }
        guard hasTimes else { return "electd: " }
        return "\(timestamp(unixMilliseconds: WallClock.microseconds / 1000)) electd: "
    }
}
