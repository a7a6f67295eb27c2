// SPDX-License-Identifier: Apache-2.0

/// Why a call cannot be served.
package struct CallFault: Error, Hashable, Sendable {
    package var error: ControlError
    /// The caller wants no reply, not even this error.
    package var oneway: Bool
}
