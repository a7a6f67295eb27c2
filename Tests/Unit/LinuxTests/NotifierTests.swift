// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import ForkIsolation
import Glibc
import Linux
import Testing

@Suite("the service manager")
struct NotifierTests {
    private let manager = FakeServiceManager()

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
        let notifier = Notifier(path: manager.path)
        #expect(notifier.isSupervised)
        // The queue is limited by net.unix.max_dgram_qlen. A blocking call would never return.
        var taken = 0
        while notifier.notify("STATUS=\(taken)", "X=1"), taken < 100_000 { taken += 1 }
        #expect(taken > 0 && taken < 100_000)
        #expect(manager.next() == "STATUS=0\nX=1")
        #expect(notifier.notify("READY=1"))
    }

    @Test(
        "readiness is repeated until the manager takes it, and the watchdog is fed four times in its time"
    )
    func turns() {
        func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }
        let notifier = Notifier(path: manager.path, watchdog: .seconds(2))
        while notifier.notify("X=1") {}
        #expect(!notifier.sendDueNotifications(at: at(0)) && notifier.due == at(100))
        #expect(Set(manager.received()) == ["X=1"])
        #expect(notifier.sendDueNotifications(at: at(100)) && notifier.due == at(600))
        #expect(manager.received() == ["READY=1\nWATCHDOG=1"])

        notifier.sendDueNotifications(at: at(599))
        notifier.sendDueNotifications(at: at(600), isHealthy: false)
        #expect(manager.received() == [])
        notifier.sendDueNotifications(at: at(600), extraTime: .seconds(6))
        #expect(
            manager.received() == ["WATCHDOG=1\nWATCHDOG_USEC=8000000"] && notifier.due == at(2600)
        )
        notifier.sendDueNotifications(at: at(2600))
        #expect(manager.received() == ["WATCHDOG=1\nWATCHDOG_USEC=2000000"])
    }

    @Test("a status is sent once, and is repeated if the manager was busy")
    func statusIsSentOnce() {
        let notifier = Notifier(path: manager.path)
        notifier.sendDueNotifications(at: .zero)
        while notifier.notify("X=1") {}
        notifier.status = "new"
        notifier.sendDueNotifications(at: .zero)
        #expect(Set(manager.received()) == ["READY=1", "X=1"])
        #expect(notifier.due == .zero + .milliseconds(100))
        for _ in 1...2 { notifier.sendDueNotifications(at: .zero + .milliseconds(100)) }
        #expect(manager.received() == ["STATUS=new"] && notifier.due == .never)
    }

    @Test("the watchdog of another process is fed only if that may be a wrapper", .startsProcesses)
    func watchdogOfAnotherProcess() async {
        // Only a process of its own may change the environment.
        await #expect(processExitsWith: .success) {
            let systemd = FakeServiceManager()
            ProcessEnvironment["NOTIFY_SOCKET"] = systemd.path
            ProcessEnvironment["WATCHDOG_USEC"] = "2000000"
            ProcessEnvironment["WATCHDOG_PID"] = "\(getpid())"
            #expect(Notifier().sendDueNotifications())
            ProcessEnvironment["WATCHDOG_PID"] = "\(getppid())"
            #expect(!Notifier().sendDueNotifications())
            #expect(Notifier(mayBeWrapped: true).sendDueNotifications())
            #expect(
                systemd.received() == ["READY=1\nWATCHDOG=1", "READY=1", "READY=1\nWATCHDOG=1"]
            )
        }
    }
}
