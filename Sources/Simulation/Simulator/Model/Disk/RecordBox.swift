// SPDX-License-Identifier: Apache-2.0

import Election

/// Holds a record in an object, so that the checks of each message can read it without a copy.
final class RecordBox {
    let record: Record

    init(_ record: Record) { self.record = record }
}
