// SPDX-License-Identifier: Apache-2.0

// The daemon must never wait, so it uses the calls without a deadline, which return `wouldBlock`. A
// command may wait, and uses the calls with a deadline. If the peer has disconnected, they all
// return `closed`, whatever the reason.

import CLinux
public import SystemPackage

/// The result of a read or a write on a Unix socket.
public enum SocketResult: Equatable, Sendable {
    /// The number of bytes. A read has at least one, and a write may have fewer than requested.
    case bytes(Int)

    /// There was no data, or no room, before the deadline.
    case wouldBlock

    /// The peer has closed the stream. For a read, it may have closed only its sending direction.
    case closed
}

/// One end of a connection over a Unix socket.
public struct UnixStream: ~Copyable, Sendable {
    private let owned: OwnedDescriptor

    init(_ owned: consuming OwnedDescriptor) { self.owned = owned }

    /// - Parameter deadline: until when to wait if the listener's queue is full.
    public static func connect(
        _ path: String,
        until deadline: Instant? = nil
    ) throws(SystemError) -> UnixStream {
        let connected = unsafe clinux_unix_connect(path, timeout(until: deadline))
        return UnixStream(OwnedDescriptor(try checked(connected, SystemError.connect, path)))
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    public func receive(into buffer: inout [UInt8]) -> SocketResult {
        precondition(!buffer.isEmpty, "no room to receive into")
        let got = unsafe clinux_receive(owned.number, &buffer, buffer.count)
        if got > 0 { return .bytes(Int(got)) }
        return got == -Int64(Errno.wouldBlock.rawValue) ? .wouldBlock : .closed
    }

    /// Whether the other side still has the connection. This leaves unread data in place.
    package var isOpen: Bool { send([]) != .closed }

    /// Sends as much as there is room for.
    public func send(_ bytes: [UInt8], from offset: Int = 0) -> SocketResult {
        precondition(offset <= bytes.count, "nothing at \(offset) of \(bytes.count)")
        let sent = unsafe bytes.withUnsafeBytes { buffer in
            let rest = unsafe UnsafeRawBufferPointer(rebasing: buffer[offset...])
            return unsafe clinux_send(owned.number, rest.baseAddress, rest.count)
        }
        if sent >= 0 { return .bytes(Int(sent)) }
        return sent == -Int64(Errno.wouldBlock.rawValue) ? .wouldBlock : .closed
    }

    public func receive(into buffer: inout [UInt8], until deadline: Instant?) -> SocketResult {
        // A reply has rarely arrived already, so wait first.
        while isReady(for: .readable, until: deadline) {
            let received = receive(into: &buffer)
            guard received == .wouldBlock else { return received }
        }
        return .wouldBlock
    }

    /// Sends all bytes, unless the deadline passes first. After `wouldBlock` an unknown part was
    /// sent, so the stream cannot be used any longer.
    public func send(_ bytes: [UInt8], until deadline: Instant?) -> SocketResult {
        var done = 0
        while done < bytes.count {
            switch send(bytes, from: done) {
            case .bytes(let count): done += count
            case .closed: return .closed
            case .wouldBlock:
                if !isReady(for: .writable, until: deadline) { return .wouldBlock }
            }
        }
        return .bytes(done)
    }

    /// Waits until the stream is ready, or the deadline has passed. An error counts as ready: the
    /// next call on the stream returns it.
    private func isReady(for interest: Interest, until deadline: Instant?) -> Bool {
        clinux_poll_one(owned.number, interest.rawValue, Self.timeout(until: deadline)) != 0
    }

    private static func timeout(until deadline: Instant?) -> Int64 {
        guard let deadline, deadline < .never else { return -1 }
        return max(0, (deadline - .now()).nanoseconds)
    }
}

// SO_PEERCRED has only the primary group, so supplementary groups need SO_PEERGROUPS. Both describe
// the peer at the time when it connected.

/// The process at the other end of a Unix socket, as the kernel identifies it.
public struct PeerCredentials: Hashable, Sendable {
    /// 0 if the process is in another PID namespace.
    public var process: Int32

    public var user: UInt32

    public var group: UInt32
}

extension UnixStream {
    public func peerCredentials() throws(SystemError) -> PeerCredentials {
        var peer = clinux_credentials()
        let asked = unsafe clinux_peer_credentials(descriptor.rawValue, &peer)
        try checked(asked, "getsockopt", "SO_PEERCRED")
        return PeerCredentials(process: peer.pid, user: peer.uid, group: peer.gid)
    }

    public func peerGroups() throws(SystemError) -> [UInt32] {
        var groups = [UInt32](repeating: 0, count: 32)
        while true {
            let capacity = groups.count
            let count = unsafe clinux_peer_groups(
                descriptor.rawValue,
                &groups,
                Int32(capacity)
            )
            try checked(count, "getsockopt", "SO_PEERGROUPS")
            if count <= capacity { return Array(groups.prefix(Int(count))) }
            groups = [UInt32](repeating: 0, count: Int(count))
        }
    }
}
