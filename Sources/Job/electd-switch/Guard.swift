// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Glibc
import JobRules
import JobTypes
import Linux
import Systemd
import SystemdBus
import SystemPackage

/// The main loop of electd-guard.service, which kills the leader units shortly before the lease ends.
/// It only performs what `GuardRules` decides.
struct Guard: ~Copyable {
    private let files: SwitchDirectory
    private let runtime: String
    private var lease: LeaseWatch
    private var rules = GuardRules()

    /// How long systemd may need to restart the guard. This must be shorter than `TimeoutStopSec=`.
    private static let restartTime = TimeSpan.milliseconds(1500)

    init(runtime: String, stopGuard: TimeSpan?) throws(SystemError) {
        files = try SwitchDirectory(runtime: runtime)
        self.runtime = runtime
        lease = LeaseWatch(runtime: runtime, stopGuard: stopGuard)
    }

    /// Runs until SIGTERM, but first completes a kill for which a restarted guard would be too late.
    /// That matters after the host has been suspended: systemd's watchdog, which also sends SIGTERM,
    /// then expires together with the lease.
    mutating func run() throws(SystemError) {
        // The watchdog of a masked unit sends SIGABRT instead.
        let signals = try SignalSource([SIGTERM, SIGABRT])
        var timer = try BootTimer()
        let notifier = Notifier()
        let switchDirectoryChanges = DirectoryChanges(SwitchFile.directory(runtime: runtime))
        // Writes to the lease page cause no inotify event. To notice a lease that ends early, watch
        // the status files, which electd replaces right afterwards.
        let statusChanges = DirectoryChanges(runtime)
        var isEnding = false
        var awaitedKill: Instant?
        while true {
            if try signals.next() != nil { isEnding = true }
            let getsNotifications =
                [switchDirectoryChanges.clear(), statusChanges.clear()] == [true, true]
            let hasListedUnits = files.has(.units)
            let times = lease.times()
            let actions = rules.step(
                hasListedUnits: hasListedUnits,
                lease: times,
                getsNotifications: getsNotifications,
                isUnattended: hasListedUnits && StopRequest(in: runtime) == .unattended,
                at: .now()
            )
            try perform(actions)
            if isEnding {
                // If the deadline has moved, the lease is being renewed, and it is safe to exit.
                guard hasListedUnits, let killAt = times?.killAt, killAt <= awaitedKill ?? killAt,
                    killAt < .now() + Self.restartTime
                else { return }
                awaitedKill = killAt
            }
            notifier.sendDueNotifications()
            timer.acknowledge()
            try timer.arm(at: min(rules.deadline, notifier.due))
            waitForInput(at: [
                signals.descriptor.rawValue, timer.descriptor.rawValue,
                switchDirectoryChanges.descriptor,
                hasListedUnits ? statusChanges.descriptor : nil,
            ])
        }
    }

    private mutating func perform(_ actions: [GuardRules.Action]) throws(SystemError) {
        for action in actions {
            switch action {
            case .close: try files.close(.leader)
            case .readFiles: try perform(rules.end(files.state))
            case .kill(let units, let due): kill(units, due: due)
            case .removeAddresses(let units):
                for (_, address) in remainingVirtualIPs(of: units) { try? address.remove() }
            case .fence: files.fence()
            case .stop(let units): if stop(units) != nil { rules.recordStop() }
            case .stopInPlaceOfSwitch(let spares): stopInPlaceOfSwitch(sparesPromotion: spares)
            case .retract: try files.removeVerdict()
            }
        }
    }

    private func stopInPlaceOfSwitch(sparesPromotion: Bool) {
        let state = files.state
        let spared = sparesPromotion ? state.promoted : []
        let states = stop(state.listed ?? [], unlessStarting: spared)
        if spared.contains(where: { states?[$0]?.isStarting == true }) { return }
        switch GuardRules.progress(state, report: files.report, states: states) {
        case .verdict(let verdict): try? files.write(verdict.file, "")
        case .undemoted(let units): try? files.write(.undemoted, units)
        case nil: break
        }
    }

    private func kill(_ units: [UnitName], due: Instant?) {
        let killed = ControlGroups(of: units, escapedWork: files.escapedWork).kill()
        guard !killed.isEmpty else { return }
        let late = due.map { Instant.now() - $0 } ?? .zero
        let remark =
            late.wholeMilliseconds > 50
            ? ", \(late.roundedText) late: this host is too busy for its lease" : ""
        log(
            .warning,
            "the lease of this host ends: killed \(killed.joined(separator: " "))\(remark)"
        )
    }

    /// Asks systemd to stop the units, and returns their states; nil if systemd has not replied.
    private func stop(_ units: [UnitName], unlessStarting spared: [UnitName] = []) -> [UnitName:
        UnitState]?
    {
        guard let bus = try? UnitBus(limit: .milliseconds(100)) else { return nil }
        if !spared.isEmpty {
            // Halve the timeout, so that the extra call cannot delay a kill.
            bus.setLimit(.milliseconds(50))
            guard let found = states(of: spared, bus) else { return nil }
            if found.values.contains(where: \.isStarting) { return found }
        }
        let reachesVital = files.report?.all(.vital, .link).isEmpty == false
        // Do not stop the units if their gate is open again: while the guard was stalled,
        // electd-switch may have started them under a new lease.
        guard !files.has(.permitted) else { return nil }
        for unit in units { try? bus.stop(unit, alone: reachesVital) }
        // Waiting for this reply also ensures that systemd has read the requests before we disconnect.
        return states(of: [Instance.current.target(.leader)] + units, bus)
    }

    private func states(of units: [UnitName], _ bus: borrowing UnitBus) -> [UnitName: UnitState]? {
        (try? bus.list(units))?.reduce(into: [:]) {
            $0[$1.name] = UnitState(active: $1.active, sub: $1.sub, queuedJob: $1.queuedJob)
        }
    }
}
