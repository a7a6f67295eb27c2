// SPDX-License-Identifier: Apache-2.0

package import Control
package import ElectClient
package import ElectTypes
import Linux

/// How electctl calls the electd of this host, so that all commands treat an absent, hung or
/// restarting daemon alike. Each call opens a new connection, so the value outlives a restart.
package struct LocalDaemon {
    package var socket: String
    /// The `--timeout` of the command; nil for no limit.
    package let timeout: TimeSpan?
    /// When that timeout ends, counted from the creation of this value.
    package let deadline: Instant
    /// How long the reply to a change may take beyond the timeout.
    package var replyGrace: TimeSpan = replyTime.upperBound
    /// When a query with `--timeout` must have all its replies. This replaces `replyTime`.
    var queryDeadline: Instant?

    /// How long electd may take to reply. It gets the shorter time even after the deadline, so that
    /// a very short timeout does not hide a positive answer.
    static let replyTime: ClosedRange<TimeSpan> = TimeSpan.seconds(1)...TimeSpan.seconds(5)
    /// How much longer it may take if it first probes the other members.
    private static let probeTime = TimeSpan.seconds(2)

    /// - Parameter timeout: nil and zero both mean no limit.
    package init(at socket: String, timeout: TimeSpan? = nil) {
        self.socket = socket
        self.timeout = timeout == .zero ? nil : timeout
        deadline = self.timeout.map { .now() + $0 } ?? .never
    }

    /// The same daemon, with a timeout that begins now.
    package func within(_ timeout: TimeSpan?) -> LocalDaemon {
        LocalDaemon(at: socket, timeout: timeout)
    }

    /// For a caller that can do without the reply, and must not hang together with the daemon.
    package var briefly: LocalDaemon {
        var daemon = within(Self.replyTime.lowerBound)
        daemon.queryDeadline = queryDeadline.map { min($0, daemon.deadline) }
        return daemon
    }

    private var timeForReply: TimeSpan {
        if let queryDeadline { return queryDeadline - .now() }
        return min(max(deadline - .now(), Self.replyTime.lowerBound), Self.replyTime.upperBound)
    }

    /// Makes a call that changes nothing. A lost connection is tried once more, because systemd
    /// keeps the listening socket open while the daemon restarts.
    ///
    /// - Parameter derive: makes the reply from the public files, for a user who may not use the
    ///   socket. With nil, that user is refused.
    package func read<Reply>(
        _ call: (inout Electd) throws(ClientError) -> Reply,
        orFromFiles derive: ((Status) -> Reply)? = nil
    ) throws(ClientError) -> Reply {
        do throws(ClientError) {
            var electd = try Electd(socket: socket, timeout: Duration(timeForReply))
            if queryDeadline != nil { electd.timeout = Duration(timeForReply) }
            do throws(ClientError) { return try call(&electd) } catch .disconnected {
                electd.timeout = Duration(timeForReply)
                return try call(&electd)
            }
        } catch {
            guard error.isForbidden, let derive else { throw error }
            return derive(try PublicFiles(beside: socket).status())
        }
    }

    package func status(orFromFiles: Bool = true) throws(ClientError) -> Status {
        try read(
            { electd throws(ClientError) in try electd.status() },
            orFromFiles: orFromFiles ? { $0 } : nil
        )
    }

    /// Has electd probe all members. That may outlast a short timeout, so a daemon must then first
    /// show that it does not hang.
    package func measure() throws(ClientError) -> MeasureReply {
        let needed = Self.probeTime + Self.replyTime.lowerBound
        if timeForReply < needed { _ = try status(orFromFiles: false) }
        return try within(max(timeForReply, needed)).read { electd throws(ClientError) in
            try electd.measure()
        }
    }

    /// Makes a call that changes something, and never repeats it. electd gets the whole timeout, and
    /// then the usual time to reply, because only its reply says whether the change was made.
    ///
    /// - Parameter reportsDelay: whether to tell the user why the change takes long.
    package func change<Reply>(
        reportsDelay: Bool = true,
        _ call: (inout Electd, _ timeout: Duration?) throws(ClientError) -> Reply
    ) throws(ClientError) -> Reply {
        var electd = try Electd(socket: socket, timeout: Duration(timeForReply))
        electd.replyGrace = Duration(replyGrace)
        if reportsDelay {
            electd.delayNotice = (progressDelay, { reportWait(for: "the cluster to agree") })
        }
        return try call(&electd, timeout.map { Duration($0) })
    }

    @discardableResult
    package func make(
        _ wanted: Change,
        force: Bool = false,
        reportsDelay: Bool = true
    ) throws(ClientError) -> ChangeReply {
        try change(reportsDelay: reportsDelay) { electd, timeout throws(ClientError) in
            try electd.make(wanted, force: force, timeout: timeout)
        }
    }

    package func transfer(to successor: String?) throws(ClientError) -> TransferReply {
        try change { electd, timeout throws(ClientError) in
            try electd.transfer(to: successor, timeout: timeout)
        }
    }

    package func follow(bridgingRestarts: Bool = true) throws(Failure) -> StatusFollower {
        do { return try StatusFollower(socket: socket, bridgesRestarts: bridgingRestarts) } catch {
            throw Failure(error)
        }
    }
}
