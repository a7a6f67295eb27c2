// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import Linux

/// Serves the Varlink calls of local programs on the control socket. Limits keep any program from
/// delaying the event loop; electd-socket(7) lists them.
final class ControlServer {
    /// The tokens of the connections for which a turn had no time left, the oldest first.
    private final class Backlog {
        var calls: [UInt64] = []
        var replies: [UInt64] = []

        var isEmpty: Bool { calls.isEmpty && replies.isEmpty }
    }

    let listener: UnixListener
    let mayChange: (borrowing UnixStream) -> Bool
    let userOf: (borrowing UnixStream) -> UInt32?
    unowned let host: any ControlHost
    let poller: Poller
    /// Watches the readers beyond `directConnections`. epoll(7) reports descriptors in turn, so in
    /// the main poller, thousands of them would stand before each heartbeat and each holder.
    private var crowd: Poller?

    var connections: [ClientConnection] = []
    var nextToken = PollToken.firstConnection
    private var buffer = [UInt8](repeating: 0, count: 16 << 10)
    /// Holders have their own backlog, so that no crowd of readers can stop the leader's work.
    private let urgent = Backlog()
    private let ordinary = Backlog()
    /// The commands whose connection is closed, and when to give them up.
    private var commandsWithoutCaller: [(id: RequestID, until: Instant)] = []
    private var callsLeft = callsPerTurn.all
    private var turnEnds = Instant.never
    /// When to accept connections again after running out of descriptors; nil while they are being
    /// accepted. Closing a connection ends the wait early.
    var acceptAgainAt: Instant?
    /// When the warning about a lack of descriptors may be repeated.
    var quietUntil = Instant.zero
    /// The programs whose missing `Program=` the journal has already reported.
    var unlistedPrograms: Set<String> = []

    /// How long a command is still delivered after its one-way caller has left.
    static let onewayTimeout = TimeSpan.seconds(5)
    static let callsPerTurn = (each: 16, all: 64)
    /// How long one turn of the event loop may serve a backlog, so that heartbeats are not delayed.
    /// Counting calls is not enough, since a large status costs as much as a hundred small replies.
    static let turn = TimeSpan.milliseconds(2)

    /// - Parameter host: must outlive the server.
    init(
        listener: consuming UnixListener,
        mayChange: @escaping (borrowing UnixStream) -> Bool,
        userOf: @escaping (borrowing UnixStream) -> UInt32? = {
            (try? $0.peerCredentials())?.user
        },
        host: any ControlHost,
        poller: Poller
    ) {
        self.listener = listener
        self.mayChange = mayChange
        self.userOf = userOf
        self.host = host
        self.poller = poller
    }

    func start() throws(SystemError) {
        try poller.add(listener.descriptor, .readable, token: PollToken.listener)
        let crowd = try Poller()
        try poller.add(crowd, token: PollToken.crowd)
        self.crowd = crowd
        do throws(SystemError) {
            try raiseOpenFileLimit(SocketLimit.openFiles)
        } catch {
            host.warn("\(error): fewer than \(SocketLimit.connections) programs can connect")
        }
    }

    var count: Int { connections.count }

    var hasUnfinishedCalls: Bool { !urgent.isEmpty || !ordinary.isEmpty }

    var hasWatchers: Bool {
        connections.contains { if case .events = $0.waitsFor { true } else { false } }
    }

    var timer: Timer { Timer("the socket", deadline: { self.deadline }, fire: expire) }

    var deadline: Instant? {
        let own = commandsWithoutCaller.reduce(acceptAgainAt) { earlier($0, $1.until) }
        return connections.reduce(own) { earlier($0, $1.deadline) }
    }

    func handle(_ ready: Ready) {
        if ready.token == PollToken.listener { return accept() }
        if ready.token == PollToken.crowd {
            for event in (try? crowd?.wait(timeout: .zero)) ?? [] { handle(event) }
            return
        }
        guard let connection = connection(ready.token) else { return }
        let now = Instant.now()
        if ready.writable, !connection.flush(at: now) { return close(connection) }
        // A program that has closed its end may have left calls that want no reply.
        var hasCalls = connection.isPostponed
        if ready.readable {
            switch connection.receive(with: &buffer) {
            case .bytes: hasCalls = true
            case .wouldBlock: break
            case .closed: connection.inputHasEnded = true
            }
        }
        if ready.error || ready.hangup && !hasCalls { return close(connection) }
        serve(connection)
    }

    /// Serves the holders first. Each backlog gets a whole budget, so neither can starve the other,
    /// and new input gets what the second leaves over.
    func beginTurn() {
        if !urgent.isEmpty { serve(urgent) }
        serve(ordinary)
    }

    private func serve(_ backlog: Backlog) {
        callsLeft = Self.callsPerTurn.all
        turnEnds = .now() + Self.turn
        flushReplies(of: backlog)
        let tokens = backlog.calls
        backlog.calls = []
        for (index, token) in tokens.enumerated() {
            guard hasBudgetLeft(at: .now()) else {
                // Put the rest before the calls that were postponed in this turn.
                backlog.calls.insert(contentsOf: tokens[index...], at: 0)
                return
            }
            guard let connection = connection(token) else { continue }
            connection.isPostponed = false
            serve(connection)
        }
    }

    private func backlog(for connection: ClientConnection) -> Backlog {
        connection.isUrgent ? urgent : ordinary
    }

    private func hasBudgetLeft(at now: Instant) -> Bool { callsLeft > 0 && now < turnEnds }

    private func flushReplies(of backlog: Backlog) {
        var sent = 0
        for token in backlog.replies {
            let now = Instant.now()
            guard now < turnEnds else { break }
            sent += 1
            guard let connection = connection(token) else { continue }
            guard connection.flush(at: now) else {
                close(connection)
                continue
            }
            // The next calls have waited until this reply was sent.
            if connection.hasMore { postpone(connection) }
            updateInterest(connection)
        }
        backlog.replies.removeFirst(sent)
    }

    func expire(at now: Instant) {
        if let acceptAgainAt, acceptAgainAt <= now { resumeAccepting() }
        while let index = commandsWithoutCaller.firstIndex(where: { $0.until <= now }) {
            host.ask(.abandon(commandsWithoutCaller.remove(at: index).id))
        }
        for connection in connections {
            guard let deadline = connection.deadline, deadline <= now else { continue }
            if let unread = connection.unreadSince, unread + ClientConnection.timeout <= now {
                close(connection)
                continue
            }
            switch connection.waitsFor {
            case .none:
                // A call has stayed incomplete for too long. Clear the previous call's oneway flag,
                // or `send` would neither report the error nor close the connection.
                connection.isEnding = true
                connection.isOneway = false
                send(connection.incompleteCall.reply(), to: connection)
            case .measurement(_, let reply): finish(connection, reply())
            case .command(let command): checkCommand(command, of: connection, at: now)
            case .leader(let wait, _): timeOut(wait, of: connection, at: now)
            default: finish(connection, ControlError.timedOut(Self.timedOutText).reply())
            }
        }
    }

    static var timedOutText: String {
        """
        timed out: see \(command: "electctl status"), or use a longer timeout
        """
    }

    func broadcast(_ reply: [UInt8]) {
        for connection in connections {
            guard case .events = connection.waitsFor else { continue }
            send(reply, to: connection)
        }
    }

    func closeAll() {
        for connection in connections {
            _ = connection.flush(at: .now())
            close(connection)
        }
        try? poller.remove(listener.descriptor)
    }

    func connection(_ token: UInt64) -> ClientConnection? {
        var range = 0..<connections.count
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            let found = connections[middle].token
            if found == token { return connections[middle] }
            range = found < token ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return nil
    }

    private func close(_ connection: ClientConnection) {
        guard !connection.isClosed else { return }
        connection.isClosed = true
        endHolds(of: connection)
        if case .command(let command) = connection.waitsFor {
            let end = Instant.now() + (connection.isOneway ? Self.onewayTimeout : .zero)
            commandsWithoutCaller.append((command.id, min(end, command.until ?? .never)))
        }
        try? connection.poller?.remove(connection.stream.descriptor)
        connections.removeAll { $0 === connection }
        resumeAccepting()
    }

    private func serve(_ connection: ClientConnection) {
        var served = 0
        while connection.isIdle {
            let now = Instant.now()
            guard served < Self.callsPerTurn.each, hasBudgetLeft(at: now) else {
                postpone(connection)
                break
            }
            switch connection.next(at: now) {
            case .nothing:
                return updateInterest(connection)
            case .call(let call):
                begin(call, of: connection)
            case .fault(let error, let isOneway):
                if case .malformed = error { connection.isEnding = true }
                connection.isOneway = isOneway
                send(error.reply(), to: connection)
            }
            served += 1
            callsLeft -= 1
        }
        updateInterest(connection)
    }

    private func postpone(_ connection: ClientConnection) {
        guard !connection.isPostponed else { return }
        connection.isPostponed = true
        connection.previewNextCall()
        backlog(for: connection).calls.append(connection.token)
    }

    private func updateInterest(_ connection: ClientConnection) {
        guard !connection.isClosed else { return }
        if connection.isFinished { return close(connection) }
        if connection.isUrgent, connection.poller !== poller { try? watch(connection, in: poller) }
        var interest: Interest = connection.hasOutput ? .writable : []
        if !connection.inputHasEnded, connection.mayReceive { interest.insert(.readable) }
        guard interest != connection.interest else { return }
        connection.interest = interest
        try? connection.poller?.modify(
            connection.stream.descriptor,
            interest,
            token: connection.token
        )
    }

    private func watch(_ connection: ClientConnection, in new: Poller) throws(SystemError) {
        try new.add(connection.stream.descriptor, connection.interest, token: connection.token)
        try? connection.poller?.remove(connection.stream.descriptor)
        connection.poller = new
    }

    func send(
        _ bytes: [UInt8],
        to connection: ClientConnection
    ) {
        if connection.isOneway { return }
        let now = Instant.now()
        // Defer the reply once this turn's time is used up, so that an event for many programs does
        // not delay heartbeats.
        if now >= turnEnds, !connection.hasOutput {
            _ = connection.buffer(bytes, upTo: .max)
            return backlog(for: connection).replies.append(connection.token)
        }
        // Divide the buffer limit among the connections, which bounds their total memory.
        let share = Self.outputMax / max(1, connections.count)
        let limit = max(1 << 16, min(ClientConnection.outputMax, share))
        guard connection.send(bytes, upTo: limit, at: now) else { return close(connection) }
        updateInterest(connection)
    }

    /// Sends the last reply to the current call. The next calls follow in the next turn.
    func finish(
        _ connection: ClientConnection,
        _ bytes: [UInt8]
    ) {
        connection.waitsFor = .none
        if connection.hasMore { postpone(connection) }
        send(bytes, to: connection)
    }
}

extension ControlServer {
    /// The connection limit for each user without admin rights. A monitor that leaks connections
    /// must not lock out electd-switch, which starts the leader's job.
    static let connectionsPerUser = 2048
    /// About how many bytes may wait for all programs together.
    static let outputMax = 64 << 20
    /// How many connections beyond the overall limit are reserved for users with admin rights.
    static let reserve = 16
    /// How many readers the main poller watches itself, which saves a system call for each query.
    static let directConnections = Poller.readyMax / 2
    static let acceptsPerTurn = 64
    static let acceptBackoff = TimeSpan.milliseconds(250)
    static let warningInterval = TimeSpan.seconds(60)

    /// Accepts up to `acceptsPerTurn` connections. The rest follow in the next turn, because the
    /// poller is level-triggered.
    func accept() {
        do throws(SystemError) {
            for _ in 0..<Self.acceptsPerTurn {
                guard let stream = try listener.accept() else { return }
                let user = userOf(stream)
                let connection = ClientConnection(token: nextToken, user: user, stream: stream)
                nextToken += 1
                if let objection = objection(to: connection) {
                    _ = connection.send(ControlError.busy(objection).reply(), at: .now())
                    continue
                }
                try watch(connection, in: count < Self.directConnections ? poller : crowd ?? poller)
                connections.append(connection)
            }
        } catch {
            pauseAccepting(error, at: .now())
        }
    }

    private func objection(to connection: ClientConnection) -> String? {
        let count = connections.count
        let limit = SocketLimit.connections
        let ofUser = connections.count { $0.user == connection.user }
        if count < limit, ofUser < Self.connectionsPerUser { return nil }
        if count < limit + Self.reserve, mayChange(connection.stream) { return nil }
        if ofUser >= Self.connectionsPerUser {
            return """
                this user has \(ofUser) connections already: close those that are not used
                """
        }
        return "\(count) programs are connected already; try again"
    }

    /// Accepts no connection for a while: no descriptor is free, and the listener would stay
    /// readable.
    private func pauseAccepting(_ error: SystemError, at now: Instant) {
        try? poller.modify(listener.descriptor, [], token: PollToken.listener)
        acceptAgainAt = now + Self.acceptBackoff
        guard quietUntil <= now else { return }
        quietUntil = now + Self.warningInterval
        host.warn(
            "\(error): cannot accept new connections on the socket; everything else keeps running"
        )
    }

    func resumeAccepting() {
        guard acceptAgainAt != nil else { return }
        acceptAgainAt = nil
        try? poller.modify(listener.descriptor, .readable, token: PollToken.listener)
    }
}
