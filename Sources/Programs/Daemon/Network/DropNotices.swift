// SPDX-License-Identifier: Apache-2.0

internal import ElectTypes
internal import Session

/// Warns about dropped datagrams whose cause an operator can fix, such as a wrong key. All others
/// are only counted.
struct DropNotices {
    /// A pending warning: how many datagrams were dropped for one cause, and their last sender.
    fileprivate struct Notice {
        var cause: DropCause
        var count: UInt64
        var source: SocketAddress
    }

    private var waiting: [Notice] = []
    private var quietUntil = Instant.zero
    var otherKeySender: (source: SocketAddress, at: Instant)?

    static let interval = Span.seconds(10)

    mutating func record(
        _ before: DropCounts,
        _ after: DropCounts,
        from source: SocketAddress,
        at now: Instant = .zero
    ) {
        if after[.badProof] > before[.badProof] { otherKeySender = (source, now) }
        for cause in [DropCause.badProof, .version, .tooManyPeers, .tooManyHalfOpen] {
            let more = after[cause] - before[cause]
            guard more > 0 else { continue }
            if let known = waiting.firstIndex(where: { $0.cause == cause }) {
                waiting[known].count += more
                waiting[known].source = source
            } else {
                waiting.append(Notice(cause: cause, count: more, source: source))
            }
        }
    }

    var deadline: Instant? { waiting.isEmpty ? nil : quietUntil }

    mutating func due(at now: Instant) -> [String] {
        guard let deadline, deadline <= now else { return [] }
        let messages = waiting.map(\.message)
        waiting = []
        quietUntil = now + Self.interval
        return messages
    }
}

extension DropNotices.Notice {
    fileprivate var message: String {
        let many = count == 1 ? "a datagram was" : "\(count) datagrams were"
        return switch cause {
        case .badProof:
            "\(many) dropped, the last from \(source): its sender has another cluster key than this "
                + "host; give all hosts of the cluster the same key file"
        case .version:
            "\(many) dropped, the last from \(source), in a format that this release does not "
                + "support; install the same release on all hosts"
        default: "\(many) dropped, the last from \(source): too many unknown senders (\(cause))"
        }
    }
}
