// SPDX-License-Identifier: Apache-2.0

/// Ends a command with this exit status, after the message on standard error.
package struct Failure: Error, Equatable {
    package var status: ExitCode
    package var message: String

    package init(_ status: ExitCode, _ message: String = "") {
        self.status = status
        self.message = message
    }
}
