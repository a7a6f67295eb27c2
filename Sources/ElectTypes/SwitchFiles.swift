// SPDX-License-Identifier: Apache-2.0

/// The files of the companion, which only root can write; see FILES in electd-switch(8).
package enum SwitchFile: String, Sendable {
    /// The gates: units of the leader, or of a follower, may start while the file exists.
    case permitted, following
    /// The next `permitted`, while the companion checks the lease once more.
    case opening
    /// The companion's notes on each unit since the gate opened.
    case notes
    case leaderEnvironment = "leader.env"
    case followerEnvironment = "follower.env"
    /// The units that may still run. A hand-over waits while this file exists.
    case units
    /// All units have ended, but the demotion of the units in this file has failed.
    case undemoted
    /// With `StopRequest.unattended`: the guard has stopped the units; it can kill them.
    case ended, killable
    /// A directory with a marker for each promotion that may be in effect.
    case undo
    /// The units of `Fence=`, and whether they were killed after the last promotion.
    case fence, fenced
    /// The package writes this file before an upgrade from 0.1.0, with the members of that time.
    case upgraded
    /// Units that ran on this follower before the upgrade. They are reported, but not stopped.
    case inherited
    /// A `UnitReport`, and its `missing` lines alone.
    case report, status
    case pid

    package static let defaultRuntime = "/run/electd"

    /// The generator leaves this empty file in its directory if the leader's target has units.
    package static let jobMark = "electd-has-job"

    /// - Parameter runtime: the runtime directory of the daemon.
    package static func directory(runtime: String = defaultRuntime) -> String {
        "\(runtime)-switch"
    }

    package func path(runtime: String = defaultRuntime) -> String {
        "\(Self.directory(runtime: runtime))/\(rawValue)"
    }
}

/// The files in the runtime directory of electd while a hand-over waits for units. The first one
/// exists beside each of the others. They are empty, so they fit on a full file system.
package enum StopRequest: String, CaseIterable, Sendable {
    /// The companion stops the units, or the hand-over is called off.
    case revocable = "handover"
    /// electd stops.
    case final = "stopping"
    /// The guard must end the units: the companion is missing, or cannot reach systemd.
    case unattended
}

/// The companion's report on the units of this host. `electctl status`, `electctl doctor` and
/// the metrics all read it, so they agree with each other and with a hand-over.
package struct UnitReport: Equatable, Sendable {
    package enum Kind: String, Sendable {
        /// The leader's target, if it has units. The detail is the epoch while its gate is open, and
        /// `ending` from then until its units have ended.
        case target

        // The state of a unit.
        case running, starting
        /// It need not run now.
        case idle
        /// It should run and does not. The detail has its state and the reason.
        case missing
        /// It runs and should not. The detail is the chain of units from the target.
        case stray, inherited
        /// A hand-over waits for it.
        case stopping
        case undemoted
        /// It cannot end. The detail names its process that waits in the kernel.
        case stuck
        /// Its failures are counted. The detail has two instants: since when, and when the job moves (0: never).
        case failing

        // electd cannot keep the unit to one host.
        /// The host needs the unit. The detail is the chain of units from the target.
        case vital
        /// The same for a tunnel or an early service, which is spared only until it is a member.
        case link
        case ungated, escapes
        case bothTargets = "both-targets"
        case badFence = "bad-fence"
        /// `Fence=` names the unit, but the leader has no promotion.
        case idleFence = "idle-fence"

        // The job can lose data, or fail.
        /// The services in the detail can start without this mount.
        case unordered
        /// This socket or path is active on every host, and starts the unit in the detail.
        case trigger

        // A limit applies.
        case outside, repeats, unfenced, mount
        case alsoEnabled = "also-enabled"
        case notEnabled = "not-enabled"
    }

    package struct Line: Equatable, Sendable {
        package var kind: Kind
        package var unit: String
        package var detail: String

        package init(_ kind: Kind, _ unit: String, _ detail: String = "") {
            (self.kind, self.unit, self.detail) = (kind, unit, detail)
        }
    }

    package var lines: [Line]

    package init(_ lines: [Line]) { self.lines = lines }

    /// Skips lines of an unknown kind.
    package init(text: String) {
        lines = text.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ", maxSplits: 2).map(String.init)
            guard words.count > 1, let kind = Kind(rawValue: words[0]) else { return nil }
            return Line(kind, words[1], words.count > 2 ? words[2] : "")
        }
    }

    package var text: String {
        lines.map { "\($0.kind.rawValue) \($0.unit)\($0.detail.isEmpty ? "" : " ")\($0.detail)\n" }
            .joined()
    }

    package func all(_ kinds: Kind...) -> [Line] { lines.filter { kinds.contains($0.kind) } }
}
