// SPDX-License-Identifier: Apache-2.0

import Glibc
import Synchronization

/// Keeps the number of clients below the limit of open files. At the limit, the clients that have
/// been silent longest make room for new ones.
enum Connections {
    /// Clients get the descriptors below this number. The rest is for asking electd.
    static let limit = max(8, Int(getdtablesize()) - 16)

    /// Since when each descriptor has been waiting for its client.
    private static let waiting = Mutex<[Int32: ContinuousClock.Instant]>([:])

    static func hasRoom(at listener: Int32) -> Bool {
        // The kernel always takes the lowest free number.
        let next = dup(listener)
        guard next >= 0 else { return false }
        close(next)
        return next < limit
    }

    static func makeRoom(at listener: Int32) async throws {
        while !hasRoom(at: listener) {
            waiting.withLock { waiting in
                let oldest = waiting.sorted { $0.value < $1.value }.prefix(1 + waiting.count / 8)
                for (descriptor, _) in oldest { shutdown(descriptor, Int32(SHUT_RDWR)) }
            }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    static func note(_ descriptor: Int32, isWaiting: Bool) {
        waiting.withLock { $0[descriptor] = isWaiting ? .now : nil }
    }
}

/// Replaces accept(2) at link time. FlyingFox has no limit for connections, and ends the server at
/// every error of accept but EAGAIN. After EAGAIN it waits in `PatientPool`.
@_cdecl("__wrap_accept")
public func acceptIfThereIsRoom(
    _ listener: Int32,
    _ address: UnsafeMutableRawPointer?,
    _ length: UnsafeMutableRawPointer?
) -> Int32 {
    let client = Connections.hasRoom(at: listener) ? realAccept(listener, address, length) : -1
    if client < 0 { errno = EAGAIN }
    return client
}

@_extern(c, "__real_accept")
private func realAccept(
    _ listener: Int32,
    _ address: UnsafeMutableRawPointer?,
    _ length: UnsafeMutableRawPointer?
) -> Int32
