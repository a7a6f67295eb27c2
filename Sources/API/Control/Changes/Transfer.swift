// SPDX-License-Identifier: Apache-2.0

/// The request to hand the leadership over to another host.
public struct Transfer: Hashable, Sendable {
    /// The next leader, or nil for the best candidate.
    public var to: String?
    /// The longest time to wait, in milliseconds; 0 or nil means no limit.
    public var timeoutMilliseconds: UInt64?

    public init(to: String? = nil, timeoutMilliseconds: UInt64? = nil) {
        self.to = to
        self.timeoutMilliseconds = timeoutMilliseconds
    }
}
