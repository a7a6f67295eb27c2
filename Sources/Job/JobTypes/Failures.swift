// SPDX-License-Identifier: Apache-2.0

/// What makes a host unready. Hosts compare this, so that a check that fails everywhere does not
/// prevent a failover for another reason.
public struct Failures: Hashable, Sendable {
    /// The health checks of `[Ready]` that fail.
    public var checks: [String]
    /// Whether the job cannot run here at all, because `Strict=yes` forbids it or one of electd's
    /// own programs reports a failure. Failing checks alone do not prevent it.
    public var preventsJob: Bool
    /// Those of `checks` that no longer fail, but still count until a back-off has passed.
    package var ended: [String] = []

    public init(checks: [String] = [], preventsJob: Bool = false) {
        self.checks = checks
        self.preventsJob = preventsJob
    }

    package var withoutEnded: Failures {
        Failures(checks: checks.filter { !ended.contains($0) }, preventsJob: preventsJob)
    }

    package var areOnlyChecks: Bool { !checks.isEmpty && !preventsJob }

    /// Whether only checks fail here, and the other host has all these failures and more.
    package func areMilder(than other: Failures) -> Bool {
        areOnlyChecks && isSubset(of: other) && !other.isSubset(of: self)
    }

    package func union(_ other: Failures) -> Failures {
        if other.isSubset(of: self) { return self }
        let all = Set(checks + other.checks).sorted()
        return Failures(checks: all, preventsJob: preventsJob || other.preventsJob)
    }

    package func isSubset(of other: Failures) -> Bool {
        checks.allSatisfy(other.checks.contains) && (other.preventsJob || !preventsJob)
    }
}
