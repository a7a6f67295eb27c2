// SPDX-License-Identifier: Apache-2.0

// There are no callbacks: the owner of the loop switches over the tokens that it chose, so the
// order of events is visible in one place. Readiness is level-triggered.

internal import CLinux
internal import Glibc
public import SystemPackage

/// The states to wait for. Hang-up and error are always reported.
public struct Interest: OptionSet, Sendable {
    public let rawValue: UInt32

    public init(rawValue: UInt32) { self.rawValue = rawValue }

    /// Data or a connection is waiting, or the peer has closed.
    public static let readable = Interest(rawValue: UInt32(CLINUX_READABLE))

    public static let writable = Interest(rawValue: UInt32(CLINUX_WRITABLE))
}

public struct Ready: Equatable, Sendable {
    public var token: UInt64

    var state: UInt32

    public var readable: Bool { state & UInt32(CLINUX_READABLE) != 0 }

    public var writable: Bool { state & UInt32(CLINUX_WRITABLE) != 0 }

    /// Both directions of the stream have ended.
    public var hangup: Bool { state & UInt32(CLINUX_HANGUP) != 0 }

    /// On a UDP socket, call `UDPSocket.drainErrors()`.
    public var error: Bool { state & UInt32(CLINUX_ERROR) != 0 }
}

public struct Poller: ~Copyable {
    private let descriptor: OwnedDescriptor
    private var ready: [Ready] = []

    /// The most descriptors that one wait returns. The next wait returns the others.
    public static let readyMax = 64

    public init() throws(SystemError) {
        descriptor = OwnedDescriptor(try checked(clinux_poller_open(), "epoll_create"))
        ready.reserveCapacity(Self.readyMax)
    }

    public func add(
        _ watched: FileDescriptor,
        _ interest: Interest,
        token: UInt64
    ) throws(SystemError) {
        try control(CLINUX_ADD, watched, interest, token)
    }

    public func modify(
        _ watched: FileDescriptor,
        _ interest: Interest,
        token: UInt64
    ) throws(SystemError) {
        try control(CLINUX_MODIFY, watched, interest, token)
    }

    /// Do this before closing the descriptor: a copy in another process would keep it in the set.
    public func remove(_ watched: FileDescriptor) throws(SystemError) {
        try control(CLINUX_REMOVE, watched, [], 0)
    }

    private func control(
        _ operation: Int,
        _ watched: FileDescriptor,
        _ interest: Interest,
        _ token: UInt64
    ) throws(SystemError) {
        let result = clinux_poller_control(
            descriptor.number,
            Int32(operation),
            watched.rawValue,
            interest.rawValue,
            token
        )
        try checked(result, "epoll_ctl", "descriptor \(watched.rawValue)")
    }

    /// Returns the descriptors that are ready; none after the timeout. Nil waits forever.
    ///
    /// The timeout stands still in suspend, so use a `BootTimer` for deadlines. The next wait
    /// reuses the array.
    public mutating func wait(timeout: Span? = nil) throws(SystemError) -> [Ready] {
        let poller = descriptor.number
        let limit = timeout.map { max(0, $0.nanoseconds) } ?? -1
        ready.removeAll(keepingCapacity: true)
        let count = unsafe withUnsafeTemporaryAllocation(
            of: clinux_ready.self,
            capacity: Self.readyMax
        ) { buffer in
            let count = unsafe clinux_poller_wait(
                poller,
                buffer.baseAddress,
                Int32(Self.readyMax),
                limit
            )
            for index in 0..<Int(max(0, count)) {
                let event = unsafe buffer[index]
                ready.append(Ready(token: event.token, state: event.state))
            }
            return count
        }
        try checked(count, "epoll_wait")
        return ready
    }
}

/// Waits until a descriptor is readable, for a loop whose few descriptors come and go.
package func waitForInput(at descriptors: [Int32?], timeout: Span? = nil) {
    var watched = descriptors.map { pollfd(fd: $0 ?? -1, events: Int16(POLLIN), revents: 0) }
    let limit = timeout.map { Int32(clamping: max(0, $0.millisecondsUp)) } ?? -1
    _ = unsafe poll(&watched, nfds_t(watched.count), limit)
}

/// A timer on CLOCK_BOOTTIME (timerfd_create(2)), which also counts time in suspend.
public struct BootTimer: ~Copyable {
    private let owned: OwnedDescriptor

    /// The time for which the kernel's timer is set, or one of the two values below.
    private var armedFor = Self.disarmed
    private static let disarmed: Int64 = -1
    private static let fired: Int64 = -2

    public init() throws(SystemError) {
        owned = OwnedDescriptor(try checked(clinux_timer_open(), "timerfd_create"))
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    /// The timer becomes readable at `instant`, or at once if that is past. Nil disarms it.
    ///
    /// Arming it for the same instant again makes no system call. After it fired, it stays readable
    /// until it is armed for another instant.
    public mutating func arm(at instant: Instant?) throws(SystemError) {
        let wanted = instant.map { max(0, $0.nanoseconds) } ?? Self.disarmed
        if wanted == armedFor { return }
        try checked(clinux_timer_arm(owned.number, wanted), "timerfd_settime")
        armedFor = wanted
    }

    /// Call this when the timer has fired. Arming it again makes it unreadable, so no read(2) is
    /// needed.
    public mutating func acknowledge() { armedFor = Self.fired }
}

/// Another thread wakes a loop by this event (eventfd(2)). Several signals before `clear()` count
/// as one.
public struct WakeEvent: ~Copyable, Sendable {
    private let owned: OwnedDescriptor

    /// - Parameter blocking: whether `clear()` waits for a signal.
    public init(blocking: Bool = false) throws(SystemError) {
        owned = OwnedDescriptor(try checked(clinux_event_open(blocking ? 1 : 0), "eventfd"))
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    public func signal() {
        // This fails only if 2^64 - 1 signals are pending, and then the loop wakes anyway.
        _ = clinux_event_add(owned.number)
    }

    /// Look for work only after this, or a signal may be lost.
    public func clear() {
        _ = clinux_event_take(owned.number)
    }
}

/// Signals that are read in the loop (signalfd(2)).
///
/// Create it before any other thread: the signals are blocked only in this thread and those that it
/// starts later. In another thread they would still kill the process.
public struct SignalSource: ~Copyable {
    private let owned: OwnedDescriptor

    /// The signals stay blocked when this value ends.
    public init(_ signals: [Int32]) throws(SystemError) {
        let opened = unsafe clinux_signals_open(signals, Int32(signals.count))
        owned = OwnedDescriptor(
            try checked(opened, "signalfd", signals.map(String.init).joined(separator: " "))
        )
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    public func next() throws(SystemError) -> Int32? { try nextWithSender()?.signal }

    /// `isFromKernel` is true for the signal of a key of the terminal, such as Ctrl-C.
    public func nextWithSender() throws(SystemError) -> (signal: Int32, isFromKernel: Bool)? {
        var isFromKernel: Int32 = 0
        let signal = unsafe clinux_signals_next(owned.number, &isFromKernel)
        if signal == -Errno.wouldBlock.rawValue { return nil }
        return (try checked(signal, "read", "signals"), isFromKernel != 0)
    }
}

/// Makes a write to a closed pipe or socket fail with an error instead of ending the process.
public func ignoreSIGPIPE() {
    let ignored = clinux_signal_ignore(SIGPIPE)
    precondition(ignored == 0, "SIGPIPE cannot be ignored: \(Errno(rawValue: -ignored))")
}
