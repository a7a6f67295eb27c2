// SPDX-License-Identifier: Apache-2.0

import RecordFormat

/// A sync, usually after a write. A daemon has only one of these under way at a time.
struct DiskOperation {
    enum Kind {
        /// A starting daemon syncs what it has found, and then writes both copies again.
        case start(remainingWrites: [RecordWrite])
        /// The replica waits for this write.
        case firstCopy
        /// Repeats the first copy, so that damage to one copy loses nothing.
        case secondCopy
    }

    let kind: Kind
    /// Nil for a sync without a write.
    let write: RecordWrite?
    /// Unique in the world, so that the end of an earlier operation is not mistaken for its end.
    let number: UInt64
}
