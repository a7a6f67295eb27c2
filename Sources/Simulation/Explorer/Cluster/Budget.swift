// SPDX-License-Identifier: Apache-2.0

/// How many ticks, crashes and commands may still happen in a world, or how many of them an event uses
/// up. Without such limits, a world would have infinitely many states.
struct Budget: Hashable, Sendable {
    var ticks: UInt8 = 0
    var crashes: UInt8 = 0
    var commands: UInt8 = 0

    func covers(_ cost: Budget) -> Bool {
        ticks >= cost.ticks && crashes >= cost.crashes && commands >= cost.commands
    }

    /// The budget must cover the cost.
    mutating func spend(_ cost: Budget) {
        ticks -= cost.ticks
        crashes -= cost.crashes
        commands -= cost.commands
    }

    /// All three counts in the lowest three bytes, for a fingerprint.
    var packed: UInt64 { UInt64(ticks) << 16 | UInt64(crashes) << 8 | UInt64(commands) }
}
