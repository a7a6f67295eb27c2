// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// The first seed of tests with random values. It is always the same one, so that no change fails
/// by chance. `SEED=` in the environment selects another one.
public let firstSeed = ProcessInfo.processInfo.environment["SEED"].flatMap(UInt64.init) ?? 1
