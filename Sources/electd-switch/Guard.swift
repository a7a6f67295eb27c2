// SPDX-License-Identifier: Apache-2.0

import Control
import Jobs
import Linux
import Systemd

/// Kills the units of the leader shortly before the lease ends, even if the daemon, the companion,
/// the bus and the service manager hang. It needs only files.
struct Guard: ~Copyable {
    private let files: SwitchDirectory
    private var lease: LeaseWatch

    /// The pause between two looks at the lease, which may end early.
    private static let interval = Span.milliseconds(20)
    /// The same while no unit may run.
    private static let idleInterval = Span.milliseconds(100)

    init(runtime: String, stopGuard: Span?) throws(SystemError) {
        files = try SwitchDirectory(runtime: runtime)
        lease = LeaseWatch(runtime: runtime, stopGuard: stopGuard)
    }

    mutating func run() throws(SystemError) -> Never {
        var watchdog = Watchdog()
        watchdog.notifier.say("READY=1")
        var killAt: Instant?
        var killAgainAt = Instant.zero
        var hasStopped = false
        while true {
            // In this order, because the companion writes the list after a lease has begun.
            let isNeeded = files.has(.units)
            let times = lease.times()
            if times != nil || !isNeeded {
                (killAt, killAgainAt, hasStopped) = (times?.killAt, .zero, false)
            } else if killAgainAt <= .now() {
                try kill(due: killAt.take())
                hasStopped = hasStopped || stop()
                killAgainAt = .now() + Supervisor.retryTime
            }
            watchdog.feed()
            let left = (times?.killAt ?? .never) - .now()
            sleep(for: min(left, isNeeded ? Self.interval : Self.idleInterval))
        }
    }

    private func kill(due: Instant?) throws(SystemError) {
        // The gate closes first, so that systemd restarts no killed service.
        try files.remove(.permitted)
        let state = files.state
        let units = state.listed ?? []
        let killed = ControlGroups(of: state.killable).kill()
        let late = due.map { (.now() - $0).wholeMilliseconds } ?? 0
        for (_, address) in floatingAddresses(of: units) { try? address.remove() }
        if !state.promoted.isEmpty { files.fence() }
        guard !killed.isEmpty else { return }
        let remark = late > 50 ? ", \(late) ms late: this host is too busy for its lease" : ""
        say(4, "the lease of this host ends: killed \(killed.joined(separator: " "))\(remark)")
    }

    /// Returns whether systemd has received the requests. The companion may hang, and only systemd
    /// can run a demotion, close a socket, or cancel a restart that has passed the gate.
    private func stop() -> Bool {
        guard let bus = try? UnitBus(limit: .milliseconds(100)) else { return false }
        let reachesVital = !UnitReport(text: files.read(.report) ?? "").all(.vital, .link).isEmpty
        for unit in files.read(.units)?.words ?? [] { try? bus.stop(unit, alone: reachesVital) }
        // Requests that the service manager has not read are lost with the connection.
        return (try? bus.units(matching: [Side.leader.target])) != nil
    }
}

/// Sends `WATCHDOG=1` no more often than needed, because all services share one short queue.
struct Watchdog {
    let notifier = Notifier()
    private var dueAt = Instant.zero

    mutating func feed() {
        let now = Instant.now()
        guard dueAt <= now, let interval = notifier.watchdogInterval, notifier.say("WATCHDOG=1")
        else { return }
        dueAt = now + interval / 4
    }
}
