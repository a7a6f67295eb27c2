// SPDX-License-Identifier: Apache-2.0

/// Why the job is in its state.
///
/// Heartbeats and the status carry its parts, with a code for the cause. `text` is only for people.
package struct JobReason: Hashable, Sendable {
    package enum Cause: Hashable, Sendable {
        /// A unit cannot be stopped or demoted, which prevents a hand-over.
        case cannotEnd
        /// A socket unit has not opened an address that it got in a reload.
        case notListening
        // A stopped job that needs another remedy than `systemctl start`.
        case frozen, masked, skipped
        /// electd does not start a unit, because its container would escape.
        case escapingContainer
        /// The job consists only of `electctl run --no-wait` commands, so their end is no outage.
        case oneOffRun
        /// Programs that the leader lacks, although `Program=` lists them, or only standbys have them.
        case missingPrograms([String])
        /// Programs that keep exiting soon after their work begins.
        case failingPrograms([String])
        /// Programs that have crashed or were stopped on this leader, and that wait on a standby.
        case crashedPrograms([String])
        /// The leader has no virtual IP, although another candidate has a unit for one.
        case missingVirtualIP
        /// The leader has timers but no service, although another candidate has one.
        case missingService
        /// A remark that is only shown to people. It is empty if there is nothing to add.
        case other(String)
    }

    /// A unit that has the gates of two clusters.
    package struct SharedUnit: Hashable, Sendable {
        package let name: String
        /// The dependencies through which it belongs to each of them.
        package let chains: String

        package init(name: String, chains: String) {
            self.name = name
            self.chains = chains
        }
    }

    package var cause: Cause
    /// Why the last hand-over was aborted, while the leader waits to try again. This has no
    /// `JobState.Kind` of its own, because the job may be running or starting in the meantime.
    package var abortedHandover: String?
    package var sharedUnit: SharedUnit?

    package init(_ cause: Cause = .other("")) { self.cause = cause }

    package var text: String { wholeText.shortened(toBytes: JobState.textLimit) }

    private var wholeText: String {
        if abortedHandover == nil, sharedUnit == nil { return cause.text }
        let parts = [
            cause.text,
            abortedHandover.map { "a hand-over was aborted: \($0)" } ?? "",
            sharedUnit.map { "\($0.name) belongs to two clusters: \($0.chains)" } ?? "",
        ]
        return parts.filter { !$0.isEmpty }.joined(separator: "; ")
    }

    /// The reason with each part cut to what a heartbeat can carry.
    var shortened: JobReason {
        guard wholeText.utf8.count > JobState.textLimit else { return self }
        func cut(_ text: String) -> String { text.shortened(toBytes: JobState.textLimit) }
        func cutAll(_ names: [String]) -> [String] { names.prefix(Cause.programLimit).map(cut) }
        var short = self
        switch cause {
        case .other(let text): short.cause = .other(cut(text))
        case .missingPrograms(let names): short.cause = .missingPrograms(cutAll(names))
        case .failingPrograms(let names): short.cause = .failingPrograms(cutAll(names))
        case .crashedPrograms(let names): short.cause = .crashedPrograms(cutAll(names))
        default: break
        }
        short.abortedHandover = abortedHandover.map(cut)
        short.sharedUnit = sharedUnit.map { SharedUnit(name: cut($0.name), chains: cut($0.chains)) }
        return short
    }
}

extension JobReason.Cause {
    /// As many names as fit into the longest text.
    package static let programLimit: Int = JobState.textLimit / 2

    /// electd-status(5) has the meaning of each word.
    package var code: String {
        switch self {
        case .cannotEnd: "cannot-end"
        case .notListening: "not-listening"
        case .frozen: "frozen"
        case .masked: "masked"
        case .skipped: "skipped"
        case .escapingContainer: "escaping-container"
        case .oneOffRun: "one-off-run"
        case .missingPrograms: "missing-programs"
        case .failingPrograms: "failing-programs"
        case .crashedPrograms: "crashed-programs"
        case .missingVirtualIP: "missing-virtual-ip"
        case .missingService: "missing-service"
        case .other: "other"
        }
    }

    package var programs: [String] {
        switch self {
        case .missingPrograms(let names), .failingPrograms(let names), .crashedPrograms(let names):
            names
        default: []
        }
    }

    /// A cause that only a later release knows becomes a remark with this text.
    package init(code: String, programs: [String], text: String) {
        self = Self.known(with: programs).first { $0.code == code } ?? .other(text)
    }

    private static func known(with programs: [String]) -> [Self] {
        [
            .cannotEnd, .notListening, .frozen, .masked, .skipped, .escapingContainer, .oneOffRun,
            .missingPrograms(programs), .failingPrograms(programs), .crashedPrograms(programs),
            .missingVirtualIP,
            .missingService,
        ]
    }

    package var text: String {
        switch self {
        case .cannotEnd: "it cannot be ended"
        case .notListening: "not-listening"
        case .frozen: "frozen"
        case .masked: "masked"
        case .skipped: "skipped"
        case .escapingContainer:
            "its container would run outside the unit, where electd cannot stop it"
        case .oneOffRun: "a one-off run"
        case .missingPrograms(let names): "missing program: " + names.joined(separator: " ")
        case .failingPrograms(let names): "failing program: " + names.joined(separator: " ")
        case .crashedPrograms(let names): "ended program: " + names.joined(separator: " ")
        case .missingVirtualIP: "missing virtual IP"
        case .missingService: "missing service"
        case .other(let text): text
        }
    }
}
