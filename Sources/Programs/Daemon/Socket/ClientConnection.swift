// SPDX-License-Identifier: Apache-2.0

// Varlink replies come in the order of the calls. So while a call waits, or a reply is unread, the
// next call is not served. A program that never reads costs the memory of one reply and one
// message.

import Control
import Linux

/// A local program's connection to the control socket: its buffers, and what its current call waits
/// for.
final class ClientConnection {
    /// What the current call is waiting for before its next reply.
    enum Wait {
        case none
        case leader(WaitLeader, until: Instant?)
        case events
        /// A change of the program's hold on the leadership; HoldCall.swift explains both kinds.
        case hold
        case keepHold
        case command(AwaitedCommand)
        /// Waits for the result of a measurement.
        case measurement(until: Instant, reply: () -> [UInt8])
    }

    let token: UInt64
    /// The user of the program when it connected; nil if unknown.
    let user: UInt32?
    let stream: UnixStream
    var waitsFor = Wait.none
    var isOneway = false
    var inputHasEnded = false
    var isEnding = false
    var isClosed = false
    /// Whether its calls wait in a backlog of the server.
    var isPostponed = false
    /// Whether the leader's work depends on its latest call.
    private(set) var isUrgent = false
    /// The poller that watches it, once it has been admitted.
    var poller: Poller?
    var interest = Interest.readable
    private(set) var unreadSince: Instant?
    private var incompleteSince: Instant?
    /// When a line break arrived as the last byte of an incomplete call.
    private var lineEndedAt: Instant?
    /// Whether the input so far ends with the NUL of a call, apart from white space.
    private var isAfterCall = false

    private var splitter = FrameSplitter()
    private var decoder = CallDecoder()
    private var output: [UInt8] = []
    private var sent = 0

    /// How many bytes of replies a program may leave unread before its connection is closed.
    static let outputMax = 256 << 10
    static let timeout = TimeSpan.seconds(10)
    /// How long to wait for the NUL after a line break. The line break is not rejected at once,
    /// because some JSON encoders append one before the program writes the NUL.
    private static let timeoutAfterLine = TimeSpan.seconds(1)
    /// The longest call that is parsed ahead of its turn. Urgent calls are far shorter.
    private static let previewLimit = 512

    init(token: UInt64, user: UInt32?, stream: consuming UnixStream) {
        self.token = token
        self.user = user
        self.stream = stream
    }

    var hasOutput: Bool { sent < output.count }

    var isIdle: Bool {
        if case .none = waitsFor { return !hasOutput && !isEnding && !isClosed }
        return false
    }

    var isFinished: Bool {
        guard !hasOutput else { return false }
        if isEnding { return true }
        if case .none = waitsFor { return inputHasEnded && !hasMore }
        return false
    }

    var deadline: Instant? {
        let unread = unreadSince.map { $0 + Self.timeout }
        return switch waitsFor {
        case .none: isEnding ? unread : earlier(unread, incompleteUntil)
        case .events, .hold, .keepHold: unread
        case .leader(_, let until): earlier(unread, until)
        case .command(let command): earlier(unread, command.deadline)
        case .measurement(let until, _): earlier(unread, until)
        }
    }

    private var incompleteUntil: Instant? {
        earlier(
            incompleteSince.map { $0 + Self.timeout },
            lineEndedAt.map { $0 + Self.timeoutAfterLine }
        )
    }

    /// The error for a call that is still incomplete at the deadline.
    var incompleteCall: ControlError {
        .malformed(
            splitter.endsWithLine
                ? "the call ends with a line break: end it with a NUL byte instead"
                : "the call was incomplete after 10s: send it in one piece, with a NUL byte at the end"
        )
    }

    /// Whether to read more input. Reading pauses while buffered input waits for an earlier call.
    var mayReceive: Bool { splitter.isEmpty || isIdle }

    func receive(with buffer: inout [UInt8]) -> SocketResult {
        // A read can bring many more calls than a turn serves, so let the sender wait.
        if splitter.isFull { return .wouldBlock }
        let received = stream.receive(into: &buffer)
        if case .bytes(let count) = received { append(buffer[..<count]) }
        return received
    }

    /// Drops white space after a call, such as the line break of `echo`, because it would otherwise
    /// count as the beginning of another call.
    private func append(_ input: ArraySlice<UInt8>) {
        if let last = input.lastIndex(where: { !Self.blanks.contains($0) }) {
            isAfterCall = input[last] == 0
            splitter.append(isAfterCall ? input[...last] : input)
        } else if !isAfterCall {
            splitter.append(input)
        }
    }

    /// Whether there is unread input. It may be an incomplete call.
    var hasMore: Bool { !splitter.isEmpty }

    /// The result of parsing the next call from the input buffer.
    enum Next {
        case nothing
        case call(Call)
        /// The input is not a valid call. The error is sent unless the call wants no reply.
        case fault(ControlError, isOneway: Bool)
    }

    func next(at now: Instant) -> Next {
        do throws(ControlError) {
            guard let frame = try splitter.next() else {
                try checkRest()
                incompleteSince = splitter.isEmpty ? nil : incompleteSince ?? now
                lineEndedAt = splitter.endsWithLine ? now : nil
                return .nothing
            }
            incompleteSince = nil
            lineEndedAt = nil
            do throws(CallFault) {
                let call = try decoder.decode(frame)
                isUrgent = call.isUrgent
                return .call(call)
            } catch {
                return .fault(error.error, isOneway: error.oneway)
            }
        } catch {
            return .fault(error, isOneway: false)
        }
    }

    /// Updates `isUrgent` from the next call, which stays in the buffer. A holder is thus recognised
    /// on a new connection too, as when all programs reconnect after a restart of electd.
    func previewNextCall() {
        var input = splitter
        guard let frame = try? input.next(), frame.count <= Self.previewLimit else { return }
        isUrgent = (try? decoder.decode(frame))?.isUrgent ?? false
    }

    /// Rejects input that can never become a call. A web client sends no NUL and waits, but its
    /// first byte shows that it is not Varlink.
    private func checkRest() throws(ControlError) {
        guard let first = splitter.first else { return }
        let mayBeCall = first == UInt8(ascii: "{") || Self.blanks.contains(first)
        if inputHasEnded || !mayBeCall { throw .noCall }
    }

    private static let blanks = " \t\r\n".utf8

    /// Buffers bytes for the next `flush`. Returns false if more than `most` would wait.
    func buffer(_ bytes: [UInt8], upTo most: Int) -> Bool {
        guard output.count - sent + bytes.count <= most else { return false }
        output += bytes
        return true
    }

    /// Sends the bytes, and buffers what the socket does not accept. Returns false if the
    /// connection must be closed, because the program is gone or has left too much unread.
    func send(_ bytes: [UInt8], upTo most: Int = outputMax, at now: Instant) -> Bool {
        if hasOutput { return buffer(bytes, upTo: most) }
        var done = 0
        while done < bytes.count {
            switch stream.send(bytes, from: done) {
            case .bytes(let count): done += count
            case .closed: return false
            case .wouldBlock:
                output = Array(bytes[done...])
                sent = 0
                unreadSince = now
                return true
            }
        }
        return true
    }

    func flush(at now: Instant) -> Bool {
        while hasOutput {
            switch stream.send(output, from: sent) {
            case .bytes(let count):
                sent += count
                unreadSince = now
            case .closed: return false
            case .wouldBlock:
                unreadSince = unreadSince ?? now
                return true
            }
        }
        output = []
        sent = 0
        unreadSince = nil
        return true
    }
}

extension Call {
    /// Whether a late reply can stop the leader's work, because a hold or a report would expire.
    fileprivate var isUrgent: Bool {
        switch request {
        case .hold, .keepHold, .holdAddress, .setReady: true
        default: false
        }
    }
}
