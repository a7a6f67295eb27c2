// SPDX-License-Identifier: Apache-2.0

/// A structured field of a journal entry, by which `journalctl` can filter.
struct JournalField: Hashable {
    var name: String
    var value: String

    init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }
}
