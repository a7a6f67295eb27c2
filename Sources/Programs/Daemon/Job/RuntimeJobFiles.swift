// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux
import Placement

/// Writes the job's files in the runtime directory when their contents change. After a failure, the
/// next call tries again.
struct RuntimeJobFiles {
    private var memory = JobMemory()
    private var timerRuns: [Inventory.Item]?
    private var finished: [String]?

    /// The file with the names of the programs that have finished on this leader, one on each line.
    fileprivate static let finishedName = "finished"

    mutating func save(_ new: JobMemory, in directory: borrowing Directory) {
        if new != memory, directory.set(JobMemory.fileName, to: new.text) { memory = new }
    }

    /// The file `timers` tells electd-switch when each timer last fired on any host.
    mutating func save(timerRuns new: [Inventory.Item], in directory: borrowing Directory) {
        guard new != timerRuns else { return }
        let runs = TimerRuns(
            times: Dictionary(uniqueKeysWithValues: new.map { ($0.name, $0.time) })
        )
        timerRuns = directory.set(TimerRuns.fileName, to: new.isEmpty ? nil : runs.text) ? new : nil
    }

    mutating func save(finished new: [String], in directory: borrowing Directory) {
        guard new != finished else { return }
        let text: String? = new.isEmpty ? nil : new.map { $0 + "\n" }.joined()
        finished = directory.set(Self.finishedName, to: text) ? new : nil
    }
}

extension Directory {
    // What the previous process has left.

    var jobBlock: JobBlock? { text(of: JobBlock.fileName, limit: 64).map(JobBlock.init) }

    var jobMemory: String { text(of: JobMemory.fileName, limit: 1 << 18) ?? "" }

    var finishedPrograms: [String] {
        let names: String = text(of: RuntimeJobFiles.finishedName, limit: 1 << 16) ?? ""
        return names.split(separator: "\n").map(String.init)
    }

    var timerRuns: [Inventory.Item] {
        let runs = TimerRuns(text: text(of: TimerRuns.fileName, limit: 1 << 16) ?? "")
        return runs.times.map { Inventory.Item($0, time: $1) }
    }

    /// Writes or removes the files that block the job and ask it to stop. Returns false after a
    /// failure, which is not logged here because writing the status files reports the same problem.
    func write(_ block: JobBlock?, _ request: StopRequest?) -> Bool {
        // If the file system is full, fall back to an empty file, which also blocks the job.
        var isDone =
            set(JobBlock.fileName, to: block?.text)
            || (block != nil && set(JobBlock.fileName, to: ""))
        for name in StopRequest.allFileNames {
            let exists = request?.fileNames.contains(name) ?? false
            if !set(name, to: exists ? "" : nil) { isDone = false }
        }
        return isDone
    }

    private func text(of name: String, limit: Int) -> String? {
        (try? contents(name, limit: limit)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Replaces a file, or removes it if `text` is nil. Returns false after a failure.
    fileprivate func set(_ name: String, to text: String?) -> Bool {
        guard let text else { return (try? removeIfPresent(name)) != nil }
        return (try? replace(name, with: Array(text.utf8), mode: 0o644, durable: false)) != nil
    }
}
