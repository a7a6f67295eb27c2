// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux
import Testing

@Suite("the service manager")
struct NotifierTests {
    @Test("a process without a service manager sends nothing")
    func alone() throws {
        let notifier = Notifier(path: nil, watchdog: .seconds(5))
        #expect(!notifier.isSupervised)
        #expect(notifier.watchdogInterval == nil)
        #expect(notifier.notify("READY=1") == false)
        #expect(!notifier.sendDueNotifications() && notifier.due == .never)
    }

    @Test("a service manager that hangs does not block, and later messages arrive")
    func fullManager() throws {
        let name = "@electd-test-\(getpid())"
        let manager = bindDatagram(name)
        defer { close(manager) }
        let notifier = Notifier(path: name)
        #expect(notifier.isSupervised)
        // The queue is limited by net.unix.max_dgram_qlen. A blocking call would never return.
        var taken = 0
        while notifier.notify("STATUS=\(taken)", "X=1"), taken < 100_000 { taken += 1 }
        #expect(taken > 0 && taken < 100_000)
        var chunk = [UInt8](repeating: 0, count: 100)
        let count = unsafe recv(manager, &chunk, chunk.count, Int32(MSG_DONTWAIT))
        #expect(String(decoding: chunk.prefix(max(0, count)), as: UTF8.self) == "STATUS=0\nX=1")
        #expect(notifier.notify("READY=1"))
    }

    @Test(
        "readiness is repeated until the manager takes it, and the watchdog is fed four times in its time"
    )
    func turns() {
        let name = "@electd-turns-\(getpid())"
        let manager = bindDatagram(name)
        defer { close(manager) }
        func received() -> [String] {
            var chunk = [UInt8](repeating: 0, count: 100)
            let count = unsafe recv(manager, &chunk, chunk.count, Int32(MSG_DONTWAIT))
            return count < 0 ? [] : [String(decoding: chunk[..<count], as: UTF8.self)] + received()
        }
        func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }
        let notifier = Notifier(path: name, watchdog: .seconds(2))
        while notifier.notify("X=1") {}
        #expect(!notifier.sendDueNotifications(at: at(0)) && notifier.due == at(100))
        #expect(Set(received()) == ["X=1"])
        #expect(notifier.sendDueNotifications(at: at(100)) && notifier.due == at(600))
        #expect(received() == ["READY=1\nWATCHDOG=1"])

        notifier.sendDueNotifications(at: at(599))
        notifier.sendDueNotifications(at: at(600), isHealthy: false)
        #expect(received() == [])
        notifier.sendDueNotifications(at: at(600), extraTime: .seconds(6))
        #expect(received() == ["WATCHDOG=1\nWATCHDOG_USEC=8000000"] && notifier.due == at(2600))
        notifier.sendDueNotifications(at: at(2600))
        #expect(received() == ["WATCHDOG=1\nWATCHDOG_USEC=2000000"])
    }

    /// Listens under an abstract name.
    private func bindDatagram(_ name: String) -> Int32 {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { room in
            unsafe room.copyBytes(from: [0] + name.utf8.dropFirst())
        }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.utf8.count)
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        let bound = unsafe withUnsafeBytes(of: address) { room in
            unsafe bind(
                descriptor,
                room.assumingMemoryBound(to: sockaddr.self).baseAddress,
                length
            )
        }
        precondition(bound == 0, "nothing is bound at \(name)")
        return descriptor
    }
}
