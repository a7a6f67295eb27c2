// SPDX-License-Identifier: Apache-2.0

/// The answer to "does this host lead?".
public enum Standing: UInt8, Hashable, Sendable, CustomStringConvertible {
    /// This host lags, is cut off, or has just started.
    case unsure = 0
    case follower = 1
    /// This host leads, at most until the lease ends at `Answer.validUntil`.
    case leader = 2

    public var description: String {
        switch self {
        case .unsure: "unsure"
        case .follower: "follower"
        case .leader: "leader"
        }
    }
}

/// The answer that a host publishes on the lease page, in the files and on the socket. Its slot,
/// leader and epoch are always on this host's disk (R5b, learned decrees).
public struct Answer: Hashable, Sendable {
    public var standing: Standing
    /// The newest decree on this host's disk; nil before the first decree.
    public var decree: Decree?
    /// When the answer expires. For `leader` it is the end of the lease (R14, who leads), but a
    /// hand-over withdraws the answer earlier (R18, release), and a copy does not learn of that. For
    /// `follower` it is an estimate, and for `unsure` it is `zero`.
    public var validUntil: Instant

    public init(standing: Standing, decree: Decree?, validUntil: Instant) {
        self.standing = standing
        self.decree = decree
        self.validUntil = validUntil
    }

    public static let unsure = Answer(standing: .unsure, decree: nil, validUntil: .zero)

    /// Whether this answer claims leadership that `other` does not. Then this answer must be
    /// withdrawn before anything else happens (R12, chosen; R14, who leads; R18, release).
    func exceeds(_ other: Answer) -> Bool {
        guard standing == .leader else { return false }
        return other.standing != .leader || other.validUntil < validUntil
            || other.decree?.epoch != decree?.epoch
    }
}
