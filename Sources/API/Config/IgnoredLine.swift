// SPDX-License-Identifier: Apache-2.0

package import Control
import ElectTypes

/// A line of electd.conf that has no effect, because the cluster has agreed on another value.
package struct IgnoredLine: Hashable, Sendable {
    package let key: ConfigurationKey
    package let message: String
    /// What the line asks for, such as `lease=5s`.
    let assignment: String
    /// The arguments of `electctl set` that apply the line, together with any that it depends on.
    var arguments: [String]

    package var remedy: String {
        "if the file is right, run \(command: "electctl set \(words: arguments)"); otherwise correct the line"
    }
}

extension Configuration {
    /// The lines that differ from the settings of the cluster, and from the entry of this host.
    ///
    /// A line that repeats the default says no more than a missing line, so it is left out.
    package func ignoredLines(of own: Member, settings: ClusterSettings?) -> [IgnoredLine] {
        differingLines(of: own, settings: settings).filter { !hasDefault($0.key) }.pairingTimes()
    }

    /// The same lines, and also `Address=`, for which `electctl doctor` has a separate finding.
    package func ignoredLines(in status: Status) -> [IgnoredLine] {
        differingLines(in: status).filter { !hasDefault($0.key) }.pairingTimes()
    }

    /// The lines that were edited to a value that the cluster does not have. An edit back to the
    /// default counts too, because its author expects an effect.
    ///
    /// - Parameter old: the configuration before the edit. Its lines differ from the cluster after an
    ///   `electctl set`, which is no mistake.
    package func ignoredEdits(in status: Status, since old: Configuration) -> [IgnoredLine] {
        let unchanged: [String] = old.differingLines(in: status).map(\.assignment)
        return differingLines(in: status).filter { !unchanged.contains($0.assignment) }
            .pairingTimes()
    }

    private func hasDefault(_ key: ConfigurationKey) -> Bool {
        let defaults = Configuration(of: instance)
        return switch key {
        case .role: role == defaults.role
        case .priority: priority == defaults.priority
        case .lease: lease == defaults.lease
        case .heartbeat: heartbeat == defaults.heartbeat
        case .admission: admission == defaults.admission
        case .autoReplace: autoReplace == defaults.autoReplace
        case .maxVoters: maxVoters == defaults.maxVoters
        case .preemptAfter: preemptAfter == defaults.preemptAfter
        default: false
        }
    }

    private func differingLines(of own: Member, settings: ClusterSettings?) -> [IgnoredLine] {
        var lines: [IgnoredLine?] = []
        let agreedRole = own.waitsFor ?? own.role
        if role != agreedRole {
            let assignment = "role=\(role.rawValue)"
            lines.append(ignored(.role, "role=\(agreedRole.rawValue)", assignment, of: own))
        }
        if priority != own.priority {
            let assignment = "priority=\(priority)"
            lines.append(ignored(.priority, "priority=\(own.priority)", assignment, of: own))
        }
        return lines.compactMap { $0 } + ignoredLabels(of: own.name, agreed: own.labels)
            + ignoredLines(beside: settings?.values ?? [:])
    }

    private func differingLines(in status: Status) -> [IgnoredLine] {
        guard let own = status.members.first(where: { $0.name == status.selfName }) else {
            return []
        }
        var lines = differingLines(of: own, settings: status.settings)
        if let line = ignoredAddress(of: own) { lines.append(line) }
        return lines
    }

    private func ignoredAddress(of member: Member) -> IgnoredLine? {
        let own = addresses.prefix(AddressText.perMemberMax).map(\.description)
        guard Set(own) != Set(member.addresses) else { return nil }
        let agreed = "address=\(member.addresses.joined(separator: ","))"
        return ignored(.address, agreed, "address=\(own.joined(separator: ","))", of: member)
    }

    private func ignoredLines(beside agreed: SettingsChange) -> [IgnoredLine] {
        func milliseconds(_ span: TimeSpan) -> UInt32 { UInt32(clamping: span.wholeMilliseconds) }
        let own: [(key: ConfigurationKey, setting: Setting, value: UInt32)] = [
            (.lease, .lease, milliseconds(lease)),
            (.heartbeat, .heartbeat, milliseconds(heartbeat)),
            (.admission, .admission, admission.number),
            (.autoReplace, .autoReplace, autoReplace ? 1 : 0),
            (.maxVoters, .maxVoters, UInt32(maxVoters)),
            (.preemptAfter, .preemptAfter, milliseconds(preemptAfter)),
        ]
        return own.compactMap { key, setting, value in
            guard let theirs = agreed[setting], theirs != value else { return nil }
            return ignored(key, setting.assignment(theirs), setting.assignment(value))
        }
    }

    /// Returns the `Label=` lines that differ from the agreed labels. It is no mistake if the
    /// cluster has further labels for this member.
    private func ignoredLabels(of name: String, agreed: Labels) -> [IgnoredLine] {
        labels.filter { agreed[$0.key] != $0.value }.map { label in
            let text = "\(label.key)=\(label.value)"
            let theirs = agreed[label.key].map { "\(label.key)=\($0)" } ?? "no such label"
            return IgnoredLine(
                key: .label,
                message: "Label= has \(text), but the cluster has \(theirs)",
                assignment: "label=\(text)",
                arguments: [name, "label=\(text)"]
            )
        }
    }

    private func ignored(
        _ key: ConfigurationKey,
        _ agreed: String,
        _ assignment: String,
        of member: Member? = nil
    ) -> IgnoredLine? {
        places[key].map { place in
            let message = "\(place): \(key.name)= has no effect, because the cluster has \(agreed)"
            return IgnoredLine(
                key: key,
                message: message,
                assignment: assignment,
                arguments: [member?.name, assignment].compactMap(\.self)
            )
        }
    }
}

extension [IgnoredLine] {
    /// The cluster checks the heartbeat against the lease, so if both lines are here, their advice
    /// changes both in one command.
    fileprivate func pairingTimes() -> [IgnoredLine] {
        let pair = indices.filter { self[$0].key == .lease || self[$0].key == .heartbeat }
        var lines = self
        for index in pair { lines[index].arguments = pair.map { self[$0].assignment } }
        return lines
    }
}
