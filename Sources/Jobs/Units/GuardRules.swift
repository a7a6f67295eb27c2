// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Decides when the guard ends the units of the leader. It needs only files and the lease page, so
/// it works even if the daemon, the companion and the service manager hang.
package struct GuardRules {
    package enum Action: Equatable {
        /// Removes `opening`, and then `permitted`.
        case close
        /// Reads all files, and continues with the actions of `end`.
        case readFiles
        /// `due` is the time that the lease allowed for the first kill.
        case kill([String], due: Instant?)
        case removeAddresses(of: [String])
        case fence
        /// Asks systemd to stop the units, and calls `noteStop` if it has replied. Only systemd can
        /// run a demotion, close a socket, or cancel a restart that has passed the gate.
        case stop([String])
        /// Asks systemd to stop the listed units, and writes its `progress` for electd.
        /// With `sparesPromotion`, it does nothing while a unit with a marker `isStarting`.
        case stopForCompanion(sparesPromotion: Bool)
        /// Removes the files `ended` and `killable`.
        case retract
    }

    /// How far the guard has come with units that no companion ends.
    package enum Progress: Equatable {
        case verdict(GuardVerdict)
        case undemoted([String])
    }

    /// How often the lease is polled if nothing wakes the guard when it ends early.
    private static let interval = Span.milliseconds(20)
    /// The same while no unit may run.
    private static let idleInterval = Span.milliseconds(100)

    /// How long a silent systemd can block the guard. A stop must not delay the kill.
    private static let busLimit = Span.milliseconds(200)

    private var killAt: Instant?
    private var killAgainAt = Instant.zero
    private var hasStopped = false
    /// When to ask systemd again for the companion; nil if no verdict can exist.
    private var askAt: Instant? = .zero
    private var unattendedSince: Instant?
    /// The latest time for the next step.
    package private(set) var deadline = Instant.zero

    package init() {}

    /// - Parameters:
    ///   - hasListedUnits: whether the file `units` exists. It must be read before the lease,
    ///     because the companion writes it after a lease has begun.
    ///   - isWoken: whether a step follows at once when that file appears, or the lease ends early.
    ///   - isUnattended: whether electd waits for the units with `StopRequest.unattended`.
    package mutating func step(
        hasListedUnits: Bool,
        lease: LeaseTimes?,
        isWoken: Bool = false,
        isUnattended: Bool = false,
        at now: Instant
    ) -> [Action] {
        defer {
            deadline = lease?.killAt ?? (hasListedUnits ? killAgainAt : .never)
            if !isWoken || isUnattended {
                deadline = min(deadline, now + (hasListedUnits ? Self.interval : Self.idleInterval))
            }
        }
        unattendedSince = isUnattended ? unattendedSince ?? now : nil
        let retraction: [Action] = !isUnattended && askAt.take() != nil ? [.retract] : []
        guard hasListedUnits, lease == nil else {
            (killAt, killAgainAt, hasStopped) = (lease?.killAt, .zero, false)
            guard hasListedUnits, isUnattended, askAt ?? now <= now,
                now + Self.busLimit < killAt ?? .zero
            else { return retraction }
            askAt = now + Self.busLimit
            let limit = (unattendedSince ?? now) + JobTimeout.promotion
            let mayWait = now < min(limit, lease?.stopAt ?? .zero)
            return [.close, .stopForCompanion(sparesPromotion: mayWait)]
        }
        guard killAgainAt <= now else { return retraction }
        killAgainAt = now + JobTimeout.unitRetry
        // The gate closes first, so that systemd restarts no killed service.
        return [.close, .readFiles] + retraction
    }

    /// Returns nil while a mount or a promotion without a fence remains: no kill ends those.
    ///
    /// - Parameters:
    ///   - report: nil if there is none. Any unit may then have processes outside its control group.
    ///   - states: of the listed units; nil if systemd has not replied.
    package static func progress(
        _ files: SwitchState,
        hasFence: Bool,
        report: UnitReport?,
        states: [String: UnitState]?
    ) -> Progress? {
        let unfenced = hasFence ? [] : files.promoted
        // The guard's own request may still be queued, also for a unit that has ended.
        guard let states, states.values.allSatisfy({ $0.isDown && ["", "stop"].contains($0.job) })
        else {
            let escapes = report.map { !$0.all(.escapes).isEmpty } ?? true
            let hasMount = (files.listed ?? []).contains(where: \.isMount)
            return unfenced.isEmpty && !hasMount && !escapes ? .verdict(.killable) : nil
        }
        // Without a companion, no marker shows whether the promotion had succeeded.
        let failed = unfenced.filter { states[$0]?.active == "failed" }
        return failed.isEmpty ? .verdict(.ended) : .undemoted(failed)
    }

    /// - Parameter files: as read behind the closed gate.
    package mutating func end(_ files: SwitchState) -> [Action] {
        let units = files.listed ?? []
        var actions = [
            Action.kill(files.unitsToKill, due: killAt.take()), .removeAddresses(of: units),
        ]
        if !files.promoted.isEmpty { actions.append(.fence) }
        if !hasStopped { actions.append(.stop(units)) }
        // If the guard is late, the gate may be open again, and the companion would take its stop for
        // an administrator's. After this it opens the gate once more, and starts what is down.
        return actions + [.close]
    }

    package mutating func noteStop() { hasStopped = true }
}
