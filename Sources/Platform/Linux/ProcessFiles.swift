// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Reads the files of a process in /proc (proc(5)). `status` is read once, and the others on demand.
package struct ProcessFiles {
    private let process: Int32
    private let status: String

    /// Returns nil if the process has ended or is hidden. The ID may also be that of a thread.
    package init?(of process: Int32) {
        guard let status = Self.text("status", of: process) else { return nil }
        self.process = process
        self.status = "\n" + status
    }

    package var parent: Int32 { Int32(words("PPid").first ?? "") ?? 0 }
    package var session: Int32 { Int32(words("NSsid").first ?? "") ?? 0 }
    /// The real, effective, saved and file system user IDs.
    package var users: [UInt32] { words("Uid").compactMap { UInt32($0) } }
    package var mayGainPrivileges: Bool { value("NoNewPrivs") == "0" }
    /// Whether none of its memory is locked. It is false for a process that has no memory left.
    package var isSwappable: Bool { words("VmLck").first == "0" }
    /// The signals that wait for the whole process, as a mask in which bit 0 is signal 1.
    package var pendingSignals: UInt64 { UInt64(value("ShdPnd"), radix: 16) ?? 0 }

    /// The soft limit; nil if there is none.
    package var openFilesLimit: Int? {
        let lines: [Substring] = Self.text("limits", of: process)?.split(separator: "\n") ?? []
        let line: Substring? = lines.first { $0.hasPrefix("Max open files") }
        return line?.split(separator: " ").dropFirst(3).first.flatMap { Int($0) }
    }

    package var oomScoreAdjustment: Int {
        Self.text("oom_score_adj", of: process).flatMap { Int($0.dropLast()) } ?? 0
    }

    package var hasRealTimePriority: Bool {
        var parameters = sched_param()
        return unsafe sched_getparam(process, &parameters) == 0 && parameters.sched_priority > 0
    }

    /// The value of a line of `status`; empty if there is no such line. Some callers examine
    /// thousands of processes before a deadline, and splitting the text would cost more than reading it.
    func value(_ key: String) -> String {
        let label = "\n\(key):\t"
        return unsafe status.withCString { start in
            guard let line = unsafe strstr(start, label) else { return "" }
            let value = unsafe line + label.utf8.count
            let bytes = unsafe UnsafeRawBufferPointer(
                start: value,
                count: Int(strcspn(value, "\n"))
            )
            return unsafe String(decoding: bytes, as: UTF8.self)
        }
    }

    private func words(_ key: String) -> [Substring] {
        value(key).split { $0 == " " || $0 == "\t" }
    }

    static func text(_ name: String, of process: some CustomStringConvertible) -> String? {
        let bytes = try? File.contents("/proc/\(process)/\(name)", limit: 1 << 20)
        return bytes.map { String(decoding: $0, as: UTF8.self) }
    }
}
