// SPDX-License-Identifier: Apache-2.0

public import Control
import Linux
package import SystemPackage

/// A message to a program that holds leadership.
public enum HoldNotice: Hashable, Sendable {
    /// This host leads. electd asks this program before it hands leadership over.
    case held(HoldReply)
    /// A hand-over is waiting: stop all work of the leader, then call ``Hold/letGo()``.
    case letGo(HoldReply)
    /// This host no longer leads: electd has said so, or the lease has expired.
    case lost(HoldReply)
    /// The connection was lost, as in a restart of electd. If this host led, `held` follows again
    /// when electd is back within the lease, and `lost` otherwise.
    case gap
}

/// A claim on this host's leadership: electd waits for this program before a planned hand-over.
///
/// The claim lasts as long as the value, across leadership changes and restarts of electd. It does
/// not extend the lease: a program must ask a ``LeasePageReader`` right before it acts as the
/// leader.
///
/// If electd is dead or hangs, `lost` comes from the lease page beside the socket, at the end of
/// the lease. A program that cannot use that page gets `lost` only from electd.
///
/// ```swift
/// var hold = try Hold()
/// while let notice = try hold.next() {
///     switch notice {
///     case .held(let reply): startUnlessRunning(reply.epoch)
///     case .letGo: stop(); hold.letGo()
///     case .lost: stop()
///     case .gap: break
///     }
/// }
/// ```
public struct Hold: ~Copyable {
    private var words: Subscription
    private var isLost = false
    /// The leadership that the program has, with the newest end that the page has shown.
    private var held: HoldReply?
    private var page: LeasePageReader?
    /// Whether electd will ask on this connection before it ends the lease early.
    private var isProtected = false

    /// The time between two looks at the page while the lease may end early.
    private static let lookPause = Span.milliseconds(20)

    /// Connects to electd. Fails if electd is not running; later restarts are not errors.
    ///
    /// - Parameters:
    ///   - socket: the path of its socket, or nil for ``Electd/socket``.
    ///   - timeout: the longest time for connecting.
    public init(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) throws(ClientError) {
        words = try Subscription(.hold, socket: socket, timeout: timeout)
    }

    /// Readable when a notice has arrived; nil without a connection. It can change with each
    /// `next`.
    package var descriptor: FileDescriptor? { mutating get { words.descriptor } }

    /// Returns the next notice, or nil after `timeout`. Waits forever if `timeout` is nil.
    ///
    /// - Throws: only permanent errors, such as missing permission.
    public mutating func next(timeout: Duration? = nil) throws(ClientError) -> HoldNotice? {
        let end = deadline(after: timeout)
        repeat {
            let notice = try receive(until: min(nextLook, end))
            switch notice {
            case .held(let reply):
                if take(reply) { return notice }
                if let lost = lose() { return lost }
                // The reply was outdated. Without a pause, a wrong page would cause a busy loop.
                sleep(for: .milliseconds(1))
            case .lost:
                held = nil
                return notice
            case .letGo, .gap:
                isProtected = false
                return notice
            case nil:
                guard let last = held else { continue }
                guard let current = renewed(last) else { return lose() }
                held = current
            }
        } while end > .now()
        return nil
    }

    private var nextLook: Instant {
        guard let held else { return .never }
        let end = Instant(held.validUntil)
        return isProtected ? end : min(end, .now() + Self.lookPause)
    }

    /// Returns false if the page contradicts the reply, or an earlier epoch must be lost first.
    private mutating func take(_ reply: HoldReply) -> Bool {
        if let held, held.epoch != reply.epoch { return false }
        page = try? LeasePageReader(path: LeasePageReader.path(beside: words.socket))
        guard page?.hasOtherClock == false else {
            held = nil
            return true
        }
        guard let current = renewed(reply) else { return false }
        (held, isProtected) = (current, true)
        return true
    }

    /// Returns the reply with the present end of its lease; nil if that lease has ended.
    private mutating func renewed(_ reply: HoldReply) -> HoldReply? {
        var reply = reply
        // If electd was stopped while it wrote, the previous end stays valid.
        if let fields = page?.read() {
            guard fields.answer == .leader, fields.epoch == reply.epoch else { return nil }
            reply.validUntil = fields.validUntil
        }
        return .now() < Instant(reply.validUntil) ? reply : nil
    }

    /// Drops the connection with its outdated replies. Returns `lost` if the program had leadership.
    private mutating func lose() -> HoldNotice? {
        let last = held
        letGo()
        return last.map {
            .lost(HoldReply(.lost, epoch: $0.epoch, bootID: $0.bootID, validUntil: 0))
        }
    }

    private mutating func receive(until end: Instant) throws(ClientError) -> HoldNotice? {
        if isLost {
            isLost = false
            try words.callAgain(until: end)
        }
        let message: [UInt8]?
        do throws(ClientError) {
            message = try words.next(until: end)
        } catch .disconnected {
            return .gap
        }
        guard let message else { return nil }
        let reply: HoldReply
        do { reply = try Reply<HoldReply>(message).content } catch { throw .answered(error) }
        switch reply.state {
        case .held: return .held(reply)
        case .letGo: return .letGo(reply)
        case .lost:
            isLost = true
            return .lost(reply)
        }
    }

    /// Allows the hand-over. The next call of ``next(timeout:)`` claims the next leadership of this
    /// host.
    public mutating func letGo() {
        (isLost, held) = (false, nil)
        words.close()
    }
}
