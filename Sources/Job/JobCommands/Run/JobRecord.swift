// SPDX-License-Identifier: Apache-2.0

import JobRules
import Linux

/// The state of the command, in memory that electctl shares with its guard.
struct JobRecord: ~Copyable {
    private let memory: SharedMapping

    init() throws(SystemError) { memory = try SharedMapping(sharedWithForks: 4096) }

    var process: Int32 {
        get { Int32(bitPattern: memory.load32(at: 0, .acquire)) }
        nonmutating set { memory.store32(UInt32(bitPattern: newValue), at: 0, .release) }
    }

    /// The process group that the command leads, if it leads one. It can outlast the command.
    var group: Int32 {
        get { Int32(bitPattern: memory.load32(at: 12, .acquire)) }
        nonmutating set { memory.store32(UInt32(bitPattern: newValue), at: 12, .release) }
    }

    var hasStarted: Bool { process != 0 || status != nil }

    var status: Int32? {
        get {
            let word = memory.load32(at: 4, .acquire)
            return word == 0 ? nil : Int32(word) - 1
        }
        nonmutating set { memory.store32(newValue.map { UInt32($0) + 1 } ?? 0, at: 4, .release) }
    }

    /// Why the command and its descendants were sent SIGTERM; nil until then.
    var cause: Tenure.EndReason? {
        get { Tenure.EndReason(rawValue: memory.load32(at: 8, .acquire)) }
        nonmutating set { memory.store32(newValue?.rawValue ?? 0, at: 8, .release) }
    }

    /// The signal that has told `run --forever` to exit; 0 until then.
    var exitSignal: Int32 {
        get { Int32(bitPattern: memory.load32(at: 16, .acquire)) }
        nonmutating set { memory.store32(UInt32(bitPattern: newValue), at: 16, .release) }
    }

    /// The times of the last lease that either process has read under a granted hold. A process whose
    /// own hold is not granted follows these, because one hold is enough to cover the command.
    var heldLease: (writtenAt: UInt64, validUntil: UInt64) {
        get { (memory.load64(at: 24, .acquire), memory.load64(at: 32, .acquire)) }
        nonmutating set {
            memory.store64(newValue.validUntil, at: 32, .release)
            memory.store64(newValue.writtenAt, at: 24, .release)
        }
    }
}
