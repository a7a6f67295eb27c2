// SPDX-License-Identifier: Apache-2.0

/// An error that is not the fault of the command line, such as a file that cannot be read.
struct CommandFailure: Error {
    let message: String

    init(_ message: String) { self.message = message }
}
