// SPDX-License-Identifier: Apache-2.0

extension String {
    /// A hash that is the same in every process, unlike that of `Hasher`; 0 for an empty string.
    package var stableHash: UInt64 { utf8.reduce(0) { $0 &* 1_000_003 &+ UInt64($1) } }
}
