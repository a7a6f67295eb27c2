// SPDX-License-Identifier: Apache-2.0

/// How many events of some kinds may still happen in a world.
struct Budget: Hashable, Sendable {
    var ticks: UInt8 = 0
    var crashes: UInt8 = 0
    var orders: UInt8 = 0

    func covers(_ cost: Budget) -> Bool {
        ticks >= cost.ticks && crashes >= cost.crashes && orders >= cost.orders
    }

    static func - (a: Budget, b: Budget) -> Budget {
        Budget(
            ticks: a.ticks - b.ticks,
            crashes: a.crashes - b.crashes,
            orders: a.orders - b.orders
        )
    }

    var word: UInt64 { UInt64(ticks) << 16 | UInt64(crashes) << 8 | UInt64(orders) }
}
