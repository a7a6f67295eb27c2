// SPDX-License-Identifier: Apache-2.0

/// A line of a script that cannot be played.
struct ScriptError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
