// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Finds the standbys that have lacked one of the leader's programs for longer than a restart takes.
///
/// The status counts them among the hosts that lack the job. `Placement` must not, because a release
/// that renames or removes a program could then not be given the leadership.
package struct IncompleteStandbys {
    private static let restartTime = TimeSpan.seconds(60)

    private var hosts: [(name: String, since: Instant)] = []

    package init() {}

    /// - Parameter names: The hosts that lack a program now.
    package mutating func update(to names: [String], at now: Instant) {
        let known = hosts
        hosts = names.map { name in known.first { $0.name == name } ?? (name: name, since: now) }
    }

    package func overdue(at now: Instant) -> [String] {
        hosts.filter { now - $0.since >= Self.restartTime }.map(\.name)
    }
}
