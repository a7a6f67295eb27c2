// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Decides from the statements of local programs whether this host is ready.
///
///     ready ── a condition fails ──▶ failing ── all hold ──▶ recovering ── after a wait ──▶ ready
///
/// The wait doubles with each relapse, so a check that flaps cannot make leadership flap.
///
/// A leader's job survives a silence of the network, so it must also survive a stall or a lost
/// carrier of that length. Both count only after `Facts.survivableOutage`; on a follower they
/// count at once.
package struct Readiness {
    private struct Statement {
        let name: String
        /// Nil if the statement lasts for a time instead.
        var connection: UInt64?
        var until = Instant.never
        /// Nil means ready.
        var failure: String?
        /// Whether its time has passed, and `until` is the end of the leader's tolerance.
        var isLate = false
    }

    private enum Phase: Equatable {
        case ready
        case failing
        case recovering(until: Instant)
    }

    private var settings = ReadySettings()
    package private(set) var configuredAt = Instant.zero
    private var statements: [Statement] = []
    private var phase = Phase.failing
    private var wait = Span.zero
    private var failedAt: Instant?
    /// The time without a carrier minus the time with one, so that a flapping link counts too.
    private var carrier = (isLost: false, debt: Span.zero, seenAt: Instant.zero)
    private var carrierCountsAt = Instant.never
    package private(set) var companion = CompanionWatch()
    /// Why this host is not ready; empty if it is ready.
    package private(set) var reasons: [String] = []
    /// The first of those reasons. During the wait after a recovery, it is the failure before.
    package private(set) var cause: String?
    /// Whether `Strict=yes` forbids the leader's jobs.
    private(set) var isBlocked = false
    private(set) var recent = RecentFailures()

    /// The name under which a floating address reports its interface.
    package static let addressName = ReadySettings.ownPrefix + "address"
    /// Clients cannot reach the address in this time, however long the lease is.
    package static let carrierLimit = Span.seconds(2)

    /// A failure within this time after the last one is a relapse.
    static let memory = Span.seconds(600)

    /// When `update` must be called even if nothing happens.
    var deadline: Instant {
        let expiry = statements.reduce(min(companion.deadline, carrierCountsAt, recent.deadline)) {
            min($0, $1.until)
        }
        if case .recovering(let until) = phase { return min(until, expiry) }
        return expiry
    }

    /// - Parameter isWorking: whether the leader's jobs may be running. Then each new condition
    ///   holds until its program has had time to report.
    mutating func configure(_ new: ReadySettings, isWorking: Bool, at now: Instant) {
        for condition in new.conditions where isWorking && !settings.conditions.contains(condition)
        {
            let grace = condition.kind == .program ? ReadySettings.grace : new.validity
            statements.append(Statement(name: condition.name, until: now + grace))
        }
        (settings, configuredAt) = (new, now)
        statements = statements.filter { counts($0.name) }
    }

    package func counts(_ name: String) -> Bool {
        name.hasPrefix(ReadySettings.ownPrefix) || settings.conditions.contains { $0.name == name }
    }

    /// Whether a program without the right to change anything may use this name.
    package func isOpen(_ name: String) -> Bool {
        !counts(name) || settings.values(of: .program).contains(name)
    }

    /// A call of SetReady.
    ///
    /// - Parameter time: how long the statement lasts; nil for as long as its connection.
    package mutating func take(
        _ name: String,
        failure: String?,
        for time: Span? = nil,
        from connection: UInt64,
        at now: Instant
    ) {
        guard counts(name) else { return }
        if name == CompanionWatch.name {
            return companion.take(failure: failure, moveAfter: time, from: connection, at: now)
        }
        statements.removeAll { $0.name == name && ($0.connection ?? connection) == connection }
        var statement = Statement(name: name, connection: connection, failure: failure)
        if let time { (statement.connection, statement.until) = (nil, now + time) }
        statements.append(statement)
    }

    mutating func close(_ connection: UInt64) {
        statements.removeAll { $0.connection == connection }
        companion.close(connection)
    }

    /// - Parameter staysLeader: whether this host leads, and no hand-over has begun. It does not
    ///   wait then, because the wait could only cause a needless hand-over.
    mutating func update(_ facts: JobControl.Facts, staysLeader: Bool, at now: Instant) {
        expire(tolerance: staysLeader ? facts.survivableOutage : nil, at: now)
        reasons = settings.conditions.compactMap(failure)
        isBlocked = settings.isStrict && !reasons.isEmpty
        let tolerance = staysLeader ? min(facts.survivableOutage, Self.carrierLimit) : .zero
        let spared = toleratesCarrier(for: tolerance, at: now) ? Self.addressName : nil
        reasons += statements.filter { $0.name.hasPrefix(ReadySettings.ownPrefix) }
            .compactMap { $0.name == spared ? nil : $0.failure }.sorted()
        if let reason = companion.update(facts, staysLeader: staysLeader, at: now) {
            reasons.append(reason)
        }
        let checks = reasons.isEmpty ? [] : failedChecks
        let failures = Failures(
            checks: checks,
            preventsJob: isBlocked || reasons.count > checks.count
        )
        recent.update(to: failures, staysLeader: staysLeader, at: now)
        cause = reasons.first ?? cause
        guard reasons.isEmpty else { return fail(at: now) }
        if phase == .failing { phase = .recovering(until: now + wait) }
        if case .recovering(let until) = phase, now < until, !staysLeader {
            reasons = [
                "it has just recovered, and must stay well for \(wait.wholeSeconds) s"
            ]
        } else {
            (phase, cause) = (.ready, nil)
        }
    }

    /// The tolerance begins now, and not at the end of a statement: the daemon may have stalled too.
    private mutating func expire(tolerance: Span?, at now: Instant) {
        for (index, old) in statements.enumerated() where old.until <= now && !old.isLate {
            guard let tolerance, old.failure == nil else { continue }
            (statements[index].until, statements[index].isLate) = (now + tolerance, true)
        }
        statements.removeAll { $0.until <= now || ($0.isLate && tolerance == nil) }
    }

    private mutating func toleratesCarrier(for tolerance: Span, at now: Instant) -> Bool {
        let passed = now - carrier.seenAt
        let debt = carrier.isLost ? carrier.debt + passed : carrier.debt - passed
        let isLost = statements.contains { $0.name == Self.addressName && $0.failure != nil }
        carrier = (isLost, min(max(debt, .zero), Self.carrierLimit), now)
        let left = tolerance - carrier.debt
        carrierCountsAt = isLost && left > .zero ? now + left : .never
        return left > .zero
    }

    private mutating func fail(at now: Instant) {
        defer { phase = .failing }
        guard phase == .ready else { return }
        let isRelapse = failedAt.map { now - $0 < Self.memory } ?? false
        wait = Backoff.recovery.delay(after: isRelapse ? wait : .zero)
        failedAt = now
    }

    /// The names under which hosts compare their failing conditions. The arguments of a command may be
    /// secret or differ between hosts, so checks with the same program are numbered instead.
    private var failedChecks: [String] {
        let names = settings.conditions.map(\.description)
        return names.indices.filter { failure(of: settings.conditions[$0]) != nil }.map { at in
            "\(names[at]) \(names[...at].count { $0 == names[at] })"
        }
    }

    /// Of several processes with one name, one that is ready is enough.
    private func failure(of condition: ReadySettings.Condition) -> String? {
        let name = condition.name
        if statements.contains(where: { $0.name == name && $0.failure == nil }) { return nil }
        let stated = statements.filter { $0.name == name }.compactMap(\.failure).min()
        let silence =
            condition.kind == .program
            ? "no such program has reported" : "no result from 'electctl check'"
        return "\(condition): \(stated ?? silence)"
    }
}
