// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Receives the notifications of a service, as systemd does.
public final class FakeServiceManager {
    /// The value for `$NOTIFY_SOCKET`, which is an abstract name.
    public let path: String = "@electd-test-\(UInt64.random(in: 0 ... .max))"
    private let descriptor: Int32 = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)

    public init() {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { room in
            unsafe room.copyBytes(from: [0] + path.utf8.dropFirst())
        }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + path.utf8.count)
        let bound = unsafe withUnsafeBytes(of: address) { room in
            unsafe bind(descriptor, room.assumingMemoryBound(to: sockaddr.self).baseAddress, length)
        }
        precondition(bound == 0, "nothing is bound at \(path)")
    }

    deinit { close(descriptor) }

    /// Takes the oldest message; nil if none is waiting.
    public func next() -> String? {
        var chunk = [UInt8](repeating: 0, count: 1_024)
        let count = unsafe recv(descriptor, &chunk, chunk.count, Int32(MSG_DONTWAIT))
        return count < 0 ? nil : String(decoding: chunk[..<count], as: UTF8.self)
    }

    /// Takes all messages that are waiting.
    public func received() -> [String] { Array(AnyIterator(next)) }
}
