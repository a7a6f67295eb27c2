// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// The rules of the guard, a separate process that kills the leader units before the lease expires.
/// That decision needs only files and the lease page, so it works even if the daemon, electd-switch
/// and systemd all hang. The guard also stops the units for a hand-over if electd-switch cannot.
package struct GuardRules {
    package enum Action: Equatable {
        /// Closes the gate. `opening` is removed before `permitted`, so that electd-switch cannot
        /// reopen the gate by renaming it in between.
        case close
        /// Reads the `SwitchState`, passes it to `end`, and performs the resulting actions.
        case readFiles
        /// Kills the units. `due` is when the lease required the kill; nil if that is unknown, or
        /// the kill is a repetition.
        case kill([UnitName], due: Instant?)
        case removeAddresses(of: [UnitName])
        case fence
        /// Asks systemd to stop the units, and calls `recordStop` if it has replied. Only systemd can
        /// run a demotion, close a socket, or cancel a restart that has passed the gate.
        case stop([UnitName])
        /// Stops the listed units through systemd in place of electd-switch, and writes the result
        /// of `progress` for the daemon. With `sparesPromotion`, it does nothing while a promotion
        /// is still starting, because interrupting the start would skip the demotion.
        case stopInPlaceOfSwitch(sparesPromotion: Bool)
        /// Withdraws the guard's verdict by removing the files `ended` and `killable`.
        case retract
    }

    /// What the guard reports to the daemon while it stops the units in place of electd-switch.
    package enum Progress: Equatable {
        case verdict(GuardVerdict)
        case undemoted([UnitName])
    }

    /// How often the guard polls if inotify is unavailable, or while it stands in for
    /// electd-switch.
    private static let interval = TimeSpan.milliseconds(20)
    /// The polling interval while no units are listed.
    private static let idleInterval = TimeSpan.milliseconds(100)

    /// How long a call to an unresponsive systemd can block the guard. No stop is requested this
    /// close to the kill deadline, because it could delay the kill.
    private static let busTimeout = TimeSpan.milliseconds(200)

    private var killAt: Instant?
    private var killAgainAt = Instant.zero
    private var hasStopped = false
    /// When `stopInPlaceOfSwitch` is due again; nil if there is no verdict to retract. It is not nil
    /// at startup, because a previous guard may have left one.
    private var nextStopAt: Instant? = .zero
    private var unattendedSince: Instant?
    /// The latest time for the next step.
    package private(set) var deadline = Instant.zero

    package init() {}

    /// Returns the actions that are due now, and sets `deadline`.
    ///
    /// - Parameters:
    ///   - hasListedUnits: Whether the file `units` exists. Check this before reading the lease.
    ///     Otherwise a lease could begin between the two readings, and its units would be killed.
    ///   - getsNotifications: Whether the caller is notified when that file appears or the lease
    ///     ends early, so that it need not poll.
    ///   - isUnattended: Whether the daemon has written `StopRequest.unattended`.
    package mutating func step(
        hasListedUnits: Bool,
        lease: LeaseTimes?,
        getsNotifications: Bool = false,
        isUnattended: Bool = false,
        at now: Instant
    ) -> [Action] {
        defer {
            deadline = lease?.killAt ?? (hasListedUnits ? killAgainAt : .never)
            if !getsNotifications || isUnattended {
                deadline = min(deadline, now + (hasListedUnits ? Self.interval : Self.idleInterval))
            }
        }
        unattendedSince = isUnattended ? unattendedSince ?? now : nil
        let retraction: [Action] = !isUnattended && nextStopAt.take() != nil ? [.retract] : []
        guard hasListedUnits, lease == nil else {
            killAt = lease?.killAt
            killAgainAt = .zero
            hasStopped = false
            guard hasListedUnits, isUnattended, nextStopAt ?? now <= now,
                now + Self.busTimeout < killAt ?? .zero
            else { return retraction }
            nextStopAt = now + Self.busTimeout
            let limit = (unattendedSince ?? now) + JobTimeout.promotion
            let mayWait = now < min(limit, lease?.stopAt ?? .zero)
            return [.close, .stopInPlaceOfSwitch(sparesPromotion: mayWait)]
        }
        guard killAgainAt <= now else { return retraction }
        killAgainAt = now + JobTimeout.unitRetry
        // The gate closes first, so that systemd restarts no killed service.
        return [.close, .readFiles] + retraction
    }

    /// Decides what the guard can tell the daemon. Returns nil if the units have not all stopped
    /// and SIGKILL would not be enough, because there is a mount, a promotion without a fence, or
    /// a process outside its unit's control group.
    ///
    /// - Parameters:
    ///   - report: The last report of electd-switch. If there is none, any unit may have processes
    ///     outside its control group.
    ///   - states: The states of the listed units; nil if systemd has not replied.
    package static func progress(
        _ files: SwitchState,
        report: UnitReport?,
        states: [UnitName: UnitState]?
    ) -> Progress? {
        let unfenced = files.promoted.filter { !files.fence.covers($0) }
        // The guard's own stop job may still be queued, even for a unit that is already down.
        guard let states,
            states.values.allSatisfy({ $0.isDown && [nil, .stop].contains($0.queuedJob) })
        else {
            // A refused unit may have been running since before it was attached.
            let escapes = report.map { !$0.all(.escapes, .refused).isEmpty } ?? true
            let hasMount = (files.listed ?? []).contains(where: \.isMount)
            return unfenced.isEmpty && !hasMount && !escapes ? .verdict(.killable) : nil
        }
        // Only electd-switch updates the markers, so the guard cannot tell a failed promotion from
        // a failed demotion. It assumes the latter.
        let failed = unfenced.filter {
            states[$0]?.active == .failed || files.markers[$0] == .repeated
        }
        return failed.isEmpty ? .verdict(.ended) : .undemoted(failed)
    }

    /// The actions that end the leader units when the lease is lost or about to expire.
    ///
    /// - Parameter files: Must be read after closing the gate, so that no started unit is missed.
    package mutating func end(_ files: SwitchState) -> [Action] {
        let units = files.listed ?? []
        var actions = [
            Action.kill(files.unitsToKill, due: killAt.take()), .removeAddresses(of: units),
        ]
        if !files.promoted.isEmpty { actions.append(.fence) }
        if !hasStopped { actions.append(.stop(units)) }
        // Close the gate again. If the guard was delayed, electd-switch may have reopened it, and
        // would mistake the guard's stop for an administrator's. When it finds the gate closed, it
        // opens it once more and starts the units that are down.
        return actions + [.close]
    }

    package mutating func recordStop() { hasStopped = true }
}
