// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import SystemPackage

/// A Unix socket that carries whole Varlink messages. `Wakeup.interrupting` can end its waits.
struct Connection: ~Copyable {
    let socket: String
    private let stream: UnixStream
    private var splitter = FrameSplitter(limit: FrameSplitter.replyLimit)
    private var buffer = [UInt8](repeating: 0, count: 4096)

    /// Readable when data has arrived or the connection has closed.
    var descriptor: FileDescriptor { stream.descriptor }
    var isOpen: Bool { stream.isOpen }

    /// How often a connect checks for cancellation while the queue of a hung daemon is full.
    /// poll(2) cannot wait for room in that queue.
    private static let connectInterval = TimeSpan.milliseconds(50)

    init(socket: String, deadline: Instant) throws(ClientError) {
        stream = try Self.connect(socket, until: deadline)
        self.socket = socket
    }

    private static func connect(
        _ socket: String,
        until end: Instant
    ) throws(ClientError) -> UnixStream {
        let wakeup = Wakeup.current
        while wakeup?.isCancelled != true {
            let limit = wakeup == nil ? end : min(end, .now() + connectInterval)
            do { return try UnixStream.connect(socket, until: limit) } catch {
                if error.errno == .timedOut, limit < end { continue }
                throw .unreachable(socket: socket, error.errno)
            }
        }
        throw .unreachable(socket: socket, .canceled)
    }

    /// Sends a whole message, including its NUL.
    ///
    /// A closed connection is not an error here: electd may have sent a reason, such as `Busy`,
    /// before it closed. `next` returns that reply or reports the end.
    func send(_ bytes: [UInt8], deadline: Instant) throws(ClientError) {
        switch stream.send(bytes, until: deadline) {
        case .bytes, .closed: break
        case .wouldBlock: throw .silent(socket: socket)
        }
    }

    /// Returns the next message without its NUL, or nil at the deadline.
    mutating func next(deadline: Instant) throws(ClientError) -> [UInt8]? {
        while true {
            do {
                if let message = try splitter.next() { return message }
            } catch {
                throw .answered(error)
            }
            if let wakeup = Wakeup.current {
                wakeup.wait(for: descriptor, until: deadline)
                if wakeup.isCancelled { throw .unreachable(socket: socket, .canceled) }
            }
            switch stream.receive(into: &buffer, until: deadline) {
            case .bytes(let count): splitter.append(buffer[..<count])
            case .closed: throw .disconnected(socket: socket)
            case .wouldBlock: return nil
            }
        }
    }
}

/// Converts a timeout of the public interface, where nil means forever.
func deadline(after timeout: Duration?) -> Instant {
    timeout.map { .now() + max(.zero, TimeSpan($0)) } ?? .never
}

/// The delays between attempts to connect to a daemon that is starting:
///
///     ✕  2 ms  ✕  4 ms  ✕    8 ms    ✕  …  ✕        100 ms        ✕        100 ms        ✓
struct ConnectBackoff {
    /// Zero before the first attempt.
    private var span = TimeSpan.zero

    private static let backoff = Backoff(from: .milliseconds(2), to: .milliseconds(100))

    /// Sleeps before the next attempt, at most until `end`.
    mutating func wait(until end: Instant) {
        if let wakeup = Wakeup.current {
            wakeup.wait(until: min(.now() + span, end))
        } else if span > .zero {
            sleep(for: min(span, end - .now()))
        }
        span = Self.backoff.delay(after: span)
    }

    /// Resets the delay after a success.
    mutating func end() { span = .zero }
}

extension Connection {
    /// Connects, and waits for electd to start if it is not running.
    ///
    /// - Parameter backoff: shared by all attempts since the last message, so that a daemon that
    ///   closes each connection at once does not cause a busy loop.
    /// - Throws: at the deadline if the error `mayEndWhenDaemonStarts`, and otherwise at once.
    init(
        startingAt socket: String,
        until end: Instant,
        _ backoff: inout ConnectBackoff
    ) throws(ClientError) {
        while true {
            backoff.wait(until: end)
            do {
                try self.init(socket: socket, deadline: end)
                return
            } catch {
                guard error.mayEndWhenDaemonStarts else { throw error }
                if end <= .now() { throw error }
            }
        }
    }
}

extension ClientError {
    /// Whether the error may disappear when electd starts.
    var mayEndWhenDaemonStarts: Bool {
        switch self {
        case .unreachable(_, .noSuchFileOrDirectory), .unreachable(_, .connectionRefused),
            .unreachable(_, .timedOut), .disconnected:
            true
        case .unreachable, .silent, .answered: false
        }
    }
}

/// A call with a stream of replies, which is repeated on a new connection when the old one is lost.
/// `Watch` and `Hold` are built on it.
struct Subscription: ~Copyable, HoldConnection {
    let socket: String
    /// Calls without a reply, which are sent before each call.
    var preamble: [UInt8]
    private let call: [UInt8]
    private let isHold: Bool
    private var connection: Connection?
    private var backoff = ConnectBackoff()
    private var hasReply = false

    /// Whether electd has replied to the latest call, and its connection is still open at this moment.
    var isAnswered: Bool { mutating get { hasReply && connection?.isOpen == true } }

    /// Readable when `next` has something to return; nil without a connection.
    var descriptor: FileDescriptor? { mutating get { connection?.descriptor } }

    /// Prepares the call without connecting. `next` connects, and waits for electd to start.
    init(_ request: Request, socket: String?, preamble: [UInt8] = []) {
        self.socket = socket ?? Electd.socket
        self.preamble = preamble
        call = Call(request, more: true).bytes()
        isHold = request == .hold
    }

    /// Connects and sends the call. Fails if electd is not running.
    init(_ request: Request, socket: String?, timeout: Duration, preamble: [UInt8] = [])
        throws(ClientError)
    {
        self.init(request, socket: socket, preamble: preamble)
        let end = deadline(after: timeout)
        connection = try called(try Connection(socket: self.socket, deadline: end), until: end)
    }

    /// Returns the next message, or nil at the deadline.
    ///
    /// - Throws: `disconnected` once for each lost connection.
    mutating func next(until end: Instant) throws(ClientError) -> [UInt8]? {
        guard try reconnect(until: end) else { return nil }
        do throws(ClientError) {
            guard let message = try connection?.next(deadline: end) else { return nil }
            backoff.end()
            hasReply = true
            return message
        } catch {
            // An iterator can be used again after a cancelled wait, and must then miss nothing.
            if error != .unreachable(socket: socket, .canceled) { connection = nil }
            throw error
        }
    }

    /// Closes the connection. `next` opens another.
    mutating func close() { connection = nil }

    /// Sends the call again on the same connection, after its last reply.
    mutating func callAgain(until end: Instant) throws(ClientError) {
        guard let last = connection.take() else { return }
        connection = try called(last, until: end)
    }

    /// Connects if there is no connection. Returns whether there is one now.
    private mutating func reconnect(until end: Instant) throws(ClientError) -> Bool {
        if connection != nil { return true }
        do throws(ClientError) {
            let new = try Connection(startingAt: socket, until: end, &backoff)
            connection = try called(new, until: end)
            return true
        } catch {
            guard error.mayEndWhenDaemonStarts else { throw error }
            return false
        }
    }

    private mutating func called(
        _ connection: consuming Connection,
        until end: Instant
    ) throws(ClientError) -> Connection {
        hasReply = false
        try connection.send((isHold ? socketReport : []) + preamble + call, deadline: end)
        return connection
    }

    /// Tells electd whether a relay is in between, whose end would not be the end of the work. The
    /// file is examined after connecting, because a restart of electd may replace it until then.
    private var socketReport: [UInt8] {
        let file: FileIdentity? = try? FileIdentity(FileSystem.status(of: socket))
        let report = SetReady(name: SetReady.socketName, isReady: true, reason: file?.text)
        return report.bytes(oneway: true)
    }
}
