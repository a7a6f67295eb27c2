// SPDX-License-Identifier: Apache-2.0

public import Control
package import JobTypes
import Linux
package import SystemPackage

/// A message to a program that holds leadership.
public enum HoldNotice: Hashable, Sendable {
    /// This host leads. electd asks this program before it hands leadership over.
    case held(HoldReply)
    /// A hand-over is waiting: stop all work of the leader, then call ``Hold/letGo()``.
    case letGo(HoldReply)
    /// Stop all work of the leader: this host no longer leads, or its lease is about to expire.
    /// If the lease is renewed after all, `held` follows with the same epoch.
    case lost(HoldReply)
    /// The connection was lost, as in a restart of electd. If this host led, `held` follows again
    /// when electd is back within the lease, and `lost` otherwise.
    case gap
}

/// A hold on the leadership, for which electd waits before a planned hand-over.
///
/// This is the low level, whose calls block a thread. Most programs should use
/// ``Electd/lead(program:socket:onOverrun:log:work:)`` instead.
///
/// Start the job when ``next(timeout:)`` returns `held`, unless it is already running. After `letGo`
/// or `lost`, stop the job, and then call ``letGo()``.
///
/// The hold lasts as long as the value, across leadership changes and restarts of electd.
///
/// Without a renewal, `lost` comes when a third of the leader's share of the lease is left, even if
/// electd is dead or hangs. A hand-over then waits until the program lets go or asks for the next
/// notice, so do neither before the job has ended; see "Low-level holds" in docs/applications.adoc.
/// A program that cannot use the lease page beside the socket gets `lost` only from electd.
public struct Hold: ~Copyable {
    /// When a lease that is not renewed counts as lost.
    package enum Loss {
        /// Before the lease expires, so that the job has time to stop.
        case early
        /// When the lease expires. This is for callers that watch the lease page themselves to stop
        /// their jobs in time.
        case atExpiry
    }

    private enum Phase {
        /// The program has no leadership.
        case waiting
        /// The hold is granted, but the lease page cannot be used to confirm it.
        case unconfirmed
        /// The hold is granted. The reply's `validUntil` is kept up to date from the lease page.
        case held(HoldReply)
        /// electd has sent its last reply to the call.
        case answered
        /// `lost` was returned because of the lease page. The connection stays open, so that a
        /// hand-over waits while the job stops.
        case stopping
    }

    private var subscription: HoldSubscription
    private let loss: Loss
    private var readiness: ReadyReporter?
    private var phase = Phase.waiting
    private var page: LeasePageReader?
    /// When electd last renewed the lease, according to the lease page.
    private var renewedAt = Instant.zero

    /// The time between two reads of the page.
    private static let pollInterval = TimeSpan.milliseconds(20)
    /// The time before the next attempt, while electd refuses to let the job start.
    private static let retryDelay = TimeSpan.milliseconds(100)

    /// Makes this host a candidate for a program, as `electctl run --as` does.
    ///
    /// The hold waits for an electd that has not started yet, and states that the program is ready
    /// for as long as the value lives. Leadership therefore moves when the program dies.
    ///
    /// - Parameters:
    ///   - program: a name that `Program=` in electd.conf lists.
    ///   - socket: the path of electd's socket, or nil for ``Electd/socket``.
    public init(program: String, socket: String? = nil) {
        subscription = HoldSubscription(Subscription(.hold, socket: socket))
        loss = .early
        readiness = ReadyReporter(socket: subscription.socket)
        readiness?.state([SetReady(name: program, isReady: true)])
    }

    /// Connects to electd. Fails if electd is not running; later restarts are not errors.
    ///
    /// - Parameters:
    ///   - socket: the path of its socket, or nil for ``Electd/socket``.
    ///   - timeout: the longest time for connecting.
    public init(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) throws(ClientError) {
        try self.init(socket: socket, timeout: timeout, loss: .early)
    }

    package init(
        socket: String?,
        timeout: Duration = .seconds(5),
        loss: Loss,
        run: ScheduledRun? = nil
    ) throws(ClientError) {
        let statements: [SetReady] = run.map { [.oneOffHold, SetReady(run: $0)] } ?? []
        let preamble = statements.flatMap { $0.bytes(oneway: true) }
        subscription = HoldSubscription(
            try Subscription(.hold, socket: socket, timeout: timeout, preamble: preamble)
        )
        self.loss = loss
    }

    /// Readable when a notice has arrived; nil without a connection. It can change with each
    /// `next`.
    package var descriptor: FileDescriptor? { subscription.descriptor }

    /// Whether electd knows of this hold at this moment, and so will announce its end.
    package var isAnswered: Bool { subscription.isAnswered }

    /// Returns the next notice, or nil after `timeout`. Waits forever if `timeout` is nil.
    ///
    /// - Throws: only permanent errors, such as missing permission.
    public mutating func next(timeout: Duration? = nil) throws(ClientError) -> HoldNotice? {
        let end = deadline(after: timeout)
        if case .stopping = phase { letGo() }
        repeat {
            readiness?.renew()
            if held == nil, loss == .early, page?.isRenewalLate() == true {
                sleep(for: max(.zero, min(Self.pollInterval, end - .now())))
                continue
            }
            let notice = try receive(until: min(nextPoll, readiness?.due ?? .never, end))
            switch notice {
            case .held(let reply):
                subscription.endKeeping()
                if apply(reply) { return notice }
                if let held { return lose(held) }
                // The lease page contradicts the reply, so ask again. The delay prevents a busy
                // loop if the page stays wrong.
                letGo()
                sleep(for: .milliseconds(1))
            case .letGo where isWaiting && loss == .early:
                // A restarted electd takes each caller for one that may still be working.
                letGo()
                sleep(for: max(.zero, min(Self.retryDelay, end - .now())))
            case .letGo(let reply):
                protectJob(until: Instant(reply.letGoBy ?? reply.validUntil))
                return notice
            case .lost, .gap: return notice
            case nil:
                guard let held else { continue }
                guard let current = renewed(held) else { return lose(held) }
                phase = .held(current)
            }
        } while end > .now()
        return nil
    }

    private var isWaiting: Bool { if case .waiting = phase { true } else { false } }

    private var held: HoldReply? { if case .held(let reply) = phase { reply } else { nil } }

    private var nextPoll: Instant {
        guard let held else { return .never }
        return min(stopAt(renewedAt, Instant(held.validUntil)), .now() + Self.pollInterval)
    }

    private func stopAt(_ writtenAt: Instant, _ validUntil: Instant) -> Instant {
        loss == .early ? JobEnd(writtenAt: writtenAt, validUntil: validUntil).stopAt : validUntil
    }

    /// Accepts a `held` reply. Returns false if the lease page contradicts it, or if the program
    /// must first be told that it has lost an earlier epoch.
    private mutating func apply(_ reply: HoldReply) -> Bool {
        if let held, held.epoch != reply.epoch { return false }
        page = try? LeasePageReader(path: LeasePageReader.path(beside: subscription.socket))
        guard page != nil, page?.obstacle == nil else {
            phase = .unconfirmed
            page = nil
            return true
        }
        guard let current = renewed(reply) else { return false }
        phase = .held(current)
        return true
    }

    /// Updates the reply with the expiry time from the lease page. Returns nil if the lease is
    /// lost, or so close to its end that the program must stop working.
    private mutating func renewed(_ reply: HoldReply) -> HoldReply? {
        var reply = reply
        if let reading = page?.read(under: &subscription) {
            let fields: LeaseFields = reading.fields
            guard fields.answer == .leader, fields.epoch == reply.epoch else { return nil }
            if loss == .atExpiry || reading.extendsWork {
                reply.validUntil = fields.validUntil
                renewedAt = Instant(fields.writtenAt)
            }
        }
        return .now() < stopAt(renewedAt, Instant(reply.validUntil)) ? reply : nil
    }

    private mutating func lose(_ held: HoldReply) -> HoldNotice {
        phase = .stopping
        protectJob(until: Instant(held.validUntil))
        return .lost(HoldReply(.lost, epoch: held.epoch, bootID: held.bootID, validUntil: 0))
    }

    /// Keeps the hold through a restart of electd until `end`, by when the job must have stopped.
    private mutating func protectJob(until end: Instant) {
        // Callers with `.atExpiry` keep calling `next` while their jobs stop, which reconnects for
        // them.
        if loss == .early { subscription.keepOpen(until: end) }
    }

    private mutating func receive(until end: Instant) throws(ClientError) -> HoldNotice? {
        if case .answered = phase {
            phase = .waiting
            try subscription.callAgain(until: end)
        }
        let message: [UInt8]?
        do throws(ClientError) {
            message = try subscription.next(until: end)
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
            phase = .answered
            return .lost(reply)
        }
    }

    /// Allows the hand-over. The next call of ``next(timeout:)`` asks for the next leadership of this
    /// host.
    public mutating func letGo() {
        phase = .waiting
        subscription.close()
    }
}

extension Hold: HoldConnection {}
