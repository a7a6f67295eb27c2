// SPDX-License-Identifier: Apache-2.0

// sd_notify(3) blocks while the queue of the service manager is full, and the caller is the loop
// that sends heartbeats. So this file uses a non-blocking socket. It is opened only once, because
// later the process may have no free descriptor.

internal import CSystemd
public import ElectTypes
internal import Glibc

/// Reports the state of this process to the service manager. Does nothing without one.
public struct Notifier: Sendable {
    private let manager: ManagerSocket?

    /// The longest time between two `WATCHDOG=1`; nil if the manager does not expect any.
    public let watchdogInterval: Span?

    public init() {
        let path = unsafe getenv("NOTIFY_SOCKET").map { unsafe String(cString: $0) }
        self.init(path: path)
    }

    /// An abstract name starts with `@`; nil means no manager.
    public init(path: String?) {
        manager = path.flatMap { ManagerSocket($0) }
        var microseconds: UInt64 = 0
        // This call ignores values for another process (WATCHDOG_PID).
        let wanted = unsafe sd_watchdog_enabled(0, &microseconds)
        watchdogInterval =
            manager != nil && wanted > 0 && microseconds > 0 ? .microseconds(microseconds) : nil
    }

    public var isSupervised: Bool { manager != nil }

    /// Never blocks. Returns false if the manager is busy or gone. Then the caller should repeat
    /// what matters.
    @discardableResult
    public func say(_ assignments: String...) -> Bool {
        manager?.send(assignments.joined(separator: "\n")) ?? false
    }

    /// The next `READY=1` ends the reload.
    public func sayReloading() {
        say("RELOADING=1", "MONOTONIC_USEC=\(monotonicMicroseconds())")
    }
}

private struct ManagerSocket {
    private let descriptor: Int32
    private let address: sockaddr_un
    private let length: Int

    init?(_ path: String) {
        let name = Array(path.utf8)
        var address = sockaddr_un()
        guard name.first == UInt8(ascii: "/") || name.first == UInt8(ascii: "@"),
            name.count < MemoryLayout.size(ofValue: address.sun_path)
        else { return nil }
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { room in
            unsafe room.copyBytes(from: name)
            if name.first == UInt8(ascii: "@") { unsafe room[0] = 0 }
        }
        self.address = address
        length = MemoryLayout<sa_family_t>.size + name.count
        let kind = SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        descriptor = socket(AF_UNIX, Int32(kind), 0)
        if descriptor < 0 { return nil }
    }

    func send(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        let sent = unsafe withUnsafeBytes(of: address) { room in
            unsafe sendto(
                descriptor,
                bytes,
                bytes.count,
                Int32(MSG_NOSIGNAL),
                room.assumingMemoryBound(to: sockaddr.self).baseAddress,
                socklen_t(length)
            )
        }
        return sent == bytes.count
    }
}
