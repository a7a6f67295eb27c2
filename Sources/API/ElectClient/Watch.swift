// SPDX-License-Identifier: Apache-2.0

public import Control
import Linux
import Synchronization

/// A message to a program that watches the cluster.
public enum Notice: Hashable, Sendable {
    /// The whole status: the first notice on each connection.
    case snapshot(Status)
    /// An event, and the status after it.
    case event(WatchReply)
    /// Events may have been missed. The next notice contains the whole status.
    case gap(reason: String)

    /// The reply of Watch as JSON, or an object of the kind `gap`.
    public var json: [UInt8] {
        switch self {
        case .snapshot(let status):
            return WatchReply(
                sequence: status.sequence,
                kind: WatchReply.snapshot,
                cause: status.cause,
                text: status.text,
                status: status
            ).json
        case .event(let reply): return reply.json
        case .gap(let reason):
            var writer = JSONWriter()
            writer.object { writer in
                writer.field("kind", "gap")
                writer.field("text", reason)
            }
            return writer.bytes
        }
    }
}

/// A stream of changes of leadership and membership, as this host sees them.
///
/// No event is missed silently. If electd restarts, drops a slow watcher or skips a number, the
/// watch returns one `gap`, reconnects, and continues with a snapshot.
///
/// Prefer ``Electd/follow(socket:)`` unless you need every event, because a watch blocks its thread,
/// and stays silent while electd hangs.
///
/// ```swift
/// var watch = try Watch()
/// while let notice = try watch.next() { … }
/// ```
public struct Watch: ~Copyable {
    private var events: Subscription
    private var sequence: UInt64?
    /// The event that revealed a gap. It is returned after the gap.
    private var waiting: WatchReply?
    /// The deadline of the very first notice, which electd sends at once.
    private var firstDue: Instant

    /// Connects to electd. Fails if electd is not running; later restarts are not errors.
    ///
    /// - Parameters:
    ///   - socket: the path of its socket, or nil for ``Electd/socket``.
    ///   - timeout: the longest time for connecting and the first notice together.
    public init(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) throws(ClientError) {
        firstDue = deadline(after: timeout)
        events = try Subscription(.watch, socket: socket, timeout: timeout)
    }

    /// Returns the next notice, or nil after `timeout`. Waits forever if `timeout` is nil.
    ///
    /// - Throws: only permanent errors, such as missing permission, and `silent` if the first
    ///   notice does not arrive.
    public mutating func next(timeout: Duration? = nil) throws(ClientError) -> Notice? {
        if let reply = waiting {
            waiting = nil
            return .event(reply)
        }
        let end = deadline(after: timeout)
        let message: [UInt8]?
        do throws(ClientError) {
            message = try events.next(until: min(firstDue, end))
        } catch .disconnected {
            sequence = nil
            firstDue = .never
            return .gap(reason: "the connection to electd was lost")
        }
        guard let message else {
            if firstDue <= .now() { throw .silent(socket: events.socket) }
            return nil
        }
        firstDue = .never
        do {
            return notice(try Reply<WatchReply>(message).content)
        } catch {
            throw .answered(error)
        }
    }

    private mutating func notice(_ reply: WatchReply) -> Notice {
        defer { sequence = reply.sequence }
        if reply.kind == WatchReply.snapshot { return .snapshot(reply.status) }
        if let sequence, reply.sequence != sequence &+ 1 {
            waiting = reply
            return .gap(reason: "electd went from event \(sequence) to event \(reply.sequence)")
        }
        return .event(reply)
    }
}

extension Electd {
    /// Returns the notices of ``Watch`` as an asynchronous sequence.
    ///
    /// ```swift
    /// for try await change in Electd.changes() { … }
    /// ```
    ///
    /// Each loop uses one connection, and a thread while it waits. It ends when its task is cancelled.
    ///
    /// Prefer ``follow(socket:)`` unless you need every event, because this sequence fails if electd
    /// has not started, and stays silent while it hangs.
    ///
    /// - Parameter socket: the path of electd's socket, or nil for ``socket``.
    public static func changes(socket: String? = nil) -> Changes { Changes(socket: socket) }
}

/// The notices of ``Watch`` as an asynchronous sequence. See ``Electd/changes(socket:)``.
public struct Changes: AsyncSequence, Sendable {
    let socket: String?

    /// Returns an iterator that connects at its first notice.
    public func makeAsyncIterator() -> Iterator { Iterator(socket: socket) }

    /// Reads one notice at a time.
    public struct Iterator: AsyncIteratorProtocol {
        private let watch: SharedWatch

        init(socket: String?) { watch = SharedWatch(socket: socket ?? Electd.socket) }

        /// Returns the next notice, or nil after the task was cancelled.
        ///
        /// - Throws: the errors of ``Watch``.
        public mutating func next(
            isolation: isolated (any Actor)? = #isolation
        ) async throws(ClientError) -> Notice? {
            do {
                return try await onClientThread(for: watch.socket, watch.next)
            } catch let error as ClientError {
                throw error
            } catch {
                return nil
            }
        }
    }
}

/// A `Watch` that connects at its first notice, and that any client thread can read.
private final class SharedWatch: Sendable {
    let socket: String
    private let watch = Mutex<Watch?>(nil)

    init(socket: String) { self.socket = socket }

    func next() throws -> Notice? {
        try watch.withLock { watch -> Notice? in
            if watch == nil { watch = try Watch(socket: socket) }
            return try watch?.next()
        }
    }
}
