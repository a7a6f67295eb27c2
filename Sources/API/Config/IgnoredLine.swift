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
    let arguments: [String]

    package var remedy: String {
        "if the file is right, run \(command: "electctl set \(words: arguments)"); otherwise correct the line"
    }
}

extension Configuration {
    /// The lines that differ from the settings of the cluster, and from the entry of this host.
    package func ignoredLines(of own: Member, settings: ClusterSettings?) -> [IgnoredLine] {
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

    /// All ignored lines, including `Address=`, for which `electctl doctor` has a separate finding.
    ///
    /// - Parameter old: leaves out the lines that this configuration has too. They differ from the
    ///   cluster after an `electctl set`, which is no mistake.
    package func ignoredLines(in status: Status, editedSince old: Configuration? = nil)
        -> [IgnoredLine]
    {
        guard let own = status.members.first(where: { $0.name == status.selfName }) else {
            return []
        }
        var lines = ignoredLines(of: own, settings: status.settings)
        if let line = ignoredAddress(of: own) { lines.append(line) }
        let unchanged: [String] = old?.ignoredLines(in: status).map(\.assignment) ?? []
        return lines.filter { !unchanged.contains($0.assignment) }
    }

    private func ignoredAddress(of member: Member) -> IgnoredLine? {
        let own = addresses.map(\.description)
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
        let differing = own.filter { places[$0.key] != nil && agreed[$0.setting] != $0.value }
        // The cluster checks the heartbeat against the lease, so the advice changes both in one
        // command.
        let pair = differing.filter { $0.key == .lease || $0.key == .heartbeat }
        return differing.compactMap { line in
            let together = pair.contains { $0.key == line.key } ? pair : [line]
            let arguments = together.map { $0.setting.assignment($0.value) }
            return agreed[line.setting].flatMap {
                let assignment = line.setting.assignment(line.value)
                return ignored(line.key, line.setting.assignment($0), assignment, via: arguments)
            }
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
        of member: Member? = nil,
        via arguments: [String]? = nil
    ) -> IgnoredLine? {
        places[key].map { place in
            let message = "\(place): \(key.name)= has no effect, because the cluster has \(agreed)"
            return IgnoredLine(
                key: key,
                message: message,
                assignment: assignment,
                arguments: arguments ?? [member?.name, assignment].compactMap(\.self)
            )
        }
    }
}
