// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// Detects a crash loop of the programs in `Program=`, as after the deployment of a broken release.
/// Such a program returns too quickly to count as missing, and each attempt looks like a running job.
struct ProgramCrashes {
    /// The programs that have exited most recently while they had work, and when.
    private var last: (names: [String], at: Instant)?
    /// Whether that exit has followed another one, without a steady run in between.
    private var isRelapse = false
    private var workingSince: Instant?

    /// How long an exit is remembered. This outlasts the turns of the other hosts, because the
    /// leadership keeps moving while a program fails everywhere.
    private static let memory = Span.seconds(120)

    /// - Parameters:
    ///   - exited: The programs that have just exited although this host had work for them.
    ///   - isWorking: Whether this host has work, and all programs are present.
    mutating func update(exited: [String], isWorking: Bool, at now: Instant) {
        if runTime(at: now) >= JobTimeout.steadyRun || now - (last?.at ?? now) >= Self.memory {
            last = nil
        }
        workingSince = isWorking ? workingSince ?? now : nil
        guard !exited.isEmpty else { return }
        isRelapse = last != nil
        last = (exited, now)
    }

    /// The programs that keep exiting, until they have worked for a few seconds.
    func looping(at now: Instant) -> [String] {
        guard let last, isRelapse, runTime(at: now) < ReadySettings.grace else { return [] }
        return last.names
    }

    private func runTime(at now: Instant) -> Span { now - (workingSince ?? now) }
}
