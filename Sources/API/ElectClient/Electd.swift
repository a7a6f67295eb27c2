// SPDX-License-Identifier: Apache-2.0

public import Control
package import Linux

/// The electd of this host.
///
/// Most programs need only three static calls: ``view(socket:timeout:)`` asks who leads,
/// ``follow(socket:)`` reports each change, and ``lead(program:socket:onOverrun:log:work:)``
/// runs work on the leader.
///
/// An instance is a connection for tools that inspect or change the cluster. Each of its
/// calls blocks until electd replies, at most for ``timeout``. The connection stays open
/// between calls. After any error that is not a reply, the next call opens a new connection, so
/// that it cannot get a late reply to an earlier call. No call is repeated automatically, because
/// electd may already have carried it out.
///
/// ```swift
/// var electd = try Electd()
/// let answer = try electd.leader()
/// if answer.role == .leader { … }
/// ```
///
/// ## Topics
///
/// ### Essentials
///
/// - ``view(socket:timeout:)``
/// - ``follow(socket:)``
/// - ``follow(socket:log:)``
/// - ``lead(program:socket:onOverrun:log:work:)``
public struct Electd: ~Copyable {
    /// The socket of a default installation.
    public static let defaultSocket = "/run/electd/electd.sock"

    /// `$ELECTD_SOCKET`, or ``defaultSocket`` if the variable is unset or empty.
    public static var socket: String {
        let socket = ProcessEnvironment["ELECTD_SOCKET"] ?? ""
        return socket.isEmpty ? defaultSocket : socket
    }

    /// The longest time that a call may take. electd replies at once unless it hangs.
    public var timeout = Duration.seconds(5)

    /// How much longer than its timeout a change waits, so that electd can report the timeout and
    /// its cause. electctl allows more, because its exit status depends on that reply.
    package var replyGrace = Duration.milliseconds(100)

    /// Called once for each reply that takes longer than `after`.
    package var delayNotice: (after: TimeSpan, call: () -> Void)?

    /// Whether electd has marked its last refusal as one that may pass in a moment.
    package private(set) var isRefusalTemporary = false

    private let socket: String
    /// Nil before the first call and after a failure.
    private var connection: Connection?
    private var lastMessage: [UInt8] = []
    private var lastLeader: LeaderReply?

    private static let getLeader = Call(.getLeader).bytes()

    /// Connects to electd.
    ///
    /// - Parameter socket: the path of its socket, or nil for ``socket``.
    public init(socket: String? = nil) throws(ClientError) {
        try self.init(socket: socket ?? Electd.socket, timeout: .seconds(5))
    }

    /// Connects within `timeout`, which then also limits each call.
    package init(socket: String, timeout: Duration) throws(ClientError) {
        self.init(over: try Connection(socket: socket, deadline: deadline(after: timeout)))
        self.timeout = timeout
    }

    init(over connection: consuming Connection) {
        socket = connection.socket
        self.connection = consume connection
    }

    /// Returns the current leader, as this host knows it.
    ///
    /// Prefer ``view(socket:timeout:)``, which does not block, and which any user may call.
    public mutating func leader() throws(ClientError) -> LeaderReply {
        let message = try ask(Electd.getLeader, deadline(after: timeout))
        // Skip parsing if possible: between two heartbeats the reply is the same, byte for byte.
        if let lastLeader, message == lastMessage { return lastLeader }
        let reply: LeaderReply = try read(message)
        lastMessage = message
        lastLeader = reply
        return reply
    }

    /// Returns everything that this host knows about the cluster.
    ///
    /// Prefer ``view(socket:timeout:)`` if you need only the leader and the members.
    public mutating func status() throws(ClientError) -> Status {
        let reply: StatusReply = try call(.getStatus)
        return reply.status
    }

    /// Returns the product and version of the daemon.
    public mutating func info() throws(ClientError) -> ServiceInfo {
        try call(.getInfo)
    }

    /// States whether a program can do the leader's work on this host.
    ///
    /// Repeat the call every second, because electd forgets the report when it restarts.
    /// Prefer ``lead(program:socket:onOverrun:log:work:)``, which does that for you.
    ///
    /// - Parameters:
    ///   - name: a name that `Program=` in electd.conf lists.
    ///   - isReady: whether the program can do the work.
    ///   - reason: why it cannot, for operators.
    ///   - duration: how long the report is valid, or nil for as long as this connection.
    /// - Returns: false if the configuration does not list the name. Then the call has no effect.
    @discardableResult
    public mutating func setReady(
        _ name: String,
        _ isReady: Bool = true,
        reason: String? = nil,
        for duration: Duration? = nil
    ) throws(ClientError) -> Bool {
        let call = SetReady(
            name: name,
            isReady: isReady,
            reason: reason,
            milliseconds: duration.map(milliseconds)
        )
        let reply: SetReadyReply = try read(try ask(call.bytes(), deadline(after: timeout)))
        return reply.counts
    }

    /// Hands leadership over, and returns when the new leader is decided.
    ///
    /// - Parameters:
    ///   - member: the next leader, or nil for the best candidate.
    ///   - timeout: the longest time to wait, or nil for no limit.
    public mutating func transfer(
        to member: String? = nil,
        timeout: Duration? = nil
    ) throws(ClientError) -> TransferReply {
        let limit = timeout.map(milliseconds)
        let transfer = Transfer(to: member, timeoutMilliseconds: limit)
        return try call(
            .transfer(transfer),
            deadline: deadline(after: timeout.map { $0 + replyGrace })
        )
    }

    /// Changes the cluster, and returns when this host has learned the decree.
    ///
    /// The change takes effect at most once, and never after a refusal. After a timeout, a lost
    /// quorum or a lost connection it may or may not have been made; ``history(limit:)`` on the
    /// leader shows it.
    ///
    /// - Parameters:
    ///   - change: the change to make.
    ///   - force: also make the change if it leaves no spare voter. No change may remove the
    ///     majority.
    ///   - timeout: the longest time to wait, or nil for no limit.
    public mutating func make(
        _ change: Change,
        force: Bool = false,
        timeout: Duration? = nil
    ) throws(ClientError) -> ChangeReply {
        let asked = ChangeRequest(
            change,
            force: force,
            timeoutMilliseconds: timeout.map(milliseconds)
        )
        return try call(
            .change(asked),
            deadline: deadline(after: timeout.map { $0 + replyGrace })
        )
    }

    /// Returns the decrees that this host has learned, the oldest first.
    ///
    /// - Parameter limit: return only this many of the newest, or all if nil.
    public mutating func history(limit: Int? = nil) throws(ClientError) -> [HistoryEntry] {
        let reply: HistoryReply = try call(.getHistory(limit: limit.map { UInt64(clamping: $0) }))
        return reply.entries
    }

    /// Returns the members, and the hosts that may join but have not joined yet.
    ///
    /// Prefer ``members(socket:timeout:)`` unless you need those hosts, or further details.
    public mutating func members() throws(ClientError) -> MembersReply {
        try call(.listMembers)
    }

    /// Gives this host a new cluster key.
    public mutating func rotateKey(_ asked: RotateKey) throws(ClientError) -> RotateKeyReply {
        try call(.rotateKey(asked))
    }

    /// Returns how long failover and similar steps take at most.
    public mutating func timing() throws(ClientError) -> TimingReply {
        try call(.getTiming)
    }

    /// Returns the counters since the daemon's start, in the text format of Prometheus.
    public mutating func metrics() throws(ClientError) -> String {
        let reply: MetricsReply = try call(.getMetrics)
        return reply.text
    }

    /// Measures the round trips between all members. This takes one or two seconds.
    public mutating func measure() throws(ClientError) -> MeasureReply {
        try call(.measure)
    }

    mutating func call<Content: Decodable>(_ request: Request) throws(ClientError) -> Content {
        try call(request, deadline: deadline(after: timeout))
    }

    mutating func call<Content: Decodable>(
        _ request: Request,
        deadline: Instant
    ) throws(ClientError) -> Content {
        try read(try ask(Call(request).bytes(), deadline))
    }

    private mutating func ask(
        _ bytes: [UInt8],
        _ deadline: Instant
    ) throws(ClientError) -> [UInt8] {
        // Take the connection, and put it back only after a reply. An error thus closes it, so that
        // the next call cannot receive a late reply.
        var connection = try connected()
        try connection.send(bytes, deadline: deadline)
        guard let message = try next(from: &connection, deadline) else {
            throw .silent(socket: socket)
        }
        self.connection = consume connection
        return message
    }

    private func next(
        from connection: inout Connection,
        _ end: Instant
    ) throws(ClientError) -> [UInt8]? {
        if let notice = delayNotice, .now() + notice.after < end {
            if let message = try connection.next(deadline: .now() + notice.after) { return message }
            notice.call()
        }
        return try connection.next(deadline: end)
    }

    /// Returns the open connection or a new one. The caller owns it.
    private mutating func connected() throws(ClientError) -> Connection {
        if let connection = connection.take() { return connection }
        return try Connection(socket: socket, deadline: deadline(after: timeout))
    }

    private mutating func read<Content: Decodable>(
        _ message: [UInt8]
    ) throws(ClientError) -> Content {
        do {
            return try Reply<Content>(message).content
        } catch {
            // electd closes the connection after `Busy`.
            if case .busy = error { connection = nil }
            if case .refused = error { isRefusalTemporary = TemporaryRefusal.isMarked(message) }
            throw .answered(error)
        }
    }
}

/// Returns whole milliseconds, rounded up, because 0 means "no limit" on the socket.
private func milliseconds(_ timeout: Duration) -> UInt64 {
    UInt64(clamping: TimeSpan(timeout).millisecondsUp)
}
