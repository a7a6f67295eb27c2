// SPDX-License-Identifier: Apache-2.0

/// Why a call cannot be served.
public struct CallFault: Error, Hashable, Sendable {
    public var error: ControlError
    /// The caller wants no reply, not even this error.
    public var oneway: Bool
}
