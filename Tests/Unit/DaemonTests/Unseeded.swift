// SPDX-License-Identifier: Apache-2.0

import Election

extension SplitMix64 {
    /// A generator with other numbers each time. The system's generator has no size, so Swift 6.3
    /// gives generic code an undefined address for it, on which the thread sanitizer can crash.
    static func unseeded() -> SplitMix64 {
        SplitMix64(seed: .random(in: .min ... .max))
    }
}
