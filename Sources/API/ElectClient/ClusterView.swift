// SPDX-License-Identifier: Apache-2.0

public import Control
import Linux
import SystemPackage

/// Who leads and who the members are, as far as this host knows.
///
/// A view holds no times, so two views are equal unless something has changed.
public struct ClusterView: Hashable, Sendable {
    /// A host of the cluster.
    public struct Member: Hashable, Sendable {
        /// Its name in the cluster.
        public let name: String
        /// Its IP address or DNS name, without electd's port; empty if it has none.
        public let host: String
        /// What it publishes for applications, such as their port.
        public let labels: Labels
        /// Whether the cluster considers it running.
        public let isUp: Bool
        /// Whether it is this host.
        public let isLocal: Bool
    }

    /// The leader; nil while this host does not know.
    public private(set) var leader: Member?
    /// The newest epoch that this host knows. While there is no leader, a newer one may exist.
    public private(set) var epoch: UInt64 = 0
    /// The members. While there is no leader, this is the last list that this host knew.
    public private(set) var members: [Member] = []

    /// Takes the values of a status. Without one, only the leader is forgotten.
    fileprivate mutating func update(_ status: Status?) {
        leader = nil
        guard let status else { return }
        epoch = status.answer.epoch
        members = status.members.map { member in
            Member(
                name: member.name,
                host: member.addresses.first.flatMap(AddressText.host) ?? "",
                labels: member.labels,
                isUp: member.up,
                isLocal: member.name == status.selfName
            )
        }
        if status.answer.role(at: UInt64(.now())) != .unsure {
            leader = members.first { $0.name == status.answer.leader }
        }
    }
}

extension Electd {
    /// Asks once who leads and who the members are. Any user may ask.
    ///
    /// - Parameters:
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait for the reply.
    /// - Throws: `CancellationError`, or a ``ClientError`` if electd is not running or hangs.
    public static func view(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) async throws -> ClusterView {
        let socket = socket ?? Electd.socket
        let (replies, continuation) = AsyncStream.makeStream(of: Result<Status, ClientError>.self)
        try startClientThread(for: socket) {
            continuation.yield(
                Result { () throws(ClientError) in try status(at: socket, timeout: timeout) }
            )
        }
        for await reply in replies {
            var view = ClusterView()
            view.update(try reply.get())
            return view
        }
        throw CancellationError()
    }

    /// Follows the leader and the members: yields the view at once, and then at each change.
    ///
    /// ```swift
    /// for try await view in Electd.follow() { connect(to: view.leader?.host) }
    /// ```
    ///
    /// The leader becomes nil when the answer expires, also if electd hangs or is gone. The sequence
    /// waits for electd to start, outlives its restarts, and ends when its task is cancelled. A loop
    /// that falls behind gets only the newest view.
    ///
    /// - Parameter socket: the path of electd's socket, or nil for ``socket``.
    public static func follow(socket: String? = nil) -> AsyncThrowingStream<ClusterView, any Error>
    {
        let socket = socket ?? Electd.socket
        return AsyncThrowingStream(bufferingPolicy: .bufferingNewest(1)) { continuation in
            do {
                let wakeup = try Wakeup(socket: socket)
                continuation.onTermination = { _ in wakeup.cancel() }
                try startClientThread(for: socket) {
                    do { try yieldViews(socket, wakeup) { continuation.yield($0) } } catch {
                        continuation.finish(throwing: error)
                    }
                }
            } catch {
                continuation.finish(throwing: error)
            }
        }
    }

    private static func yieldViews(
        _ socket: String,
        _ wakeup: Wakeup,
        yield: (ClusterView) -> Void
    ) throws(ClientError) {
        var follower = try StatusFollower(socket: socket)
        var last: ClusterView?
        while !wakeup.isCancelled {
            var view = last ?? ClusterView()
            view.update(try follower.next(wakeup: wakeup.event.descriptor.rawValue))
            if view != last { yield(view) }
            last = view
        }
    }
}
