// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import JobTypes

/// `electctl set` parses `key=value` arguments into a change of the settings or of one member.
package struct SetCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change a member, or the settings of the cluster.",
        usage: """
            electctl set [<name>] <key=value> ... [--force [--yes]] [--timeout <time>] [--quiet] \
            [--json] [--socket <path>]
            """,
        discussion: """
            With the name of a member first, the values are for that member:
              role=voter|observer|witness
                  A witness votes but never leads, and an observer does neither.
              priority=0...1000
                  Elections prefer a higher priority; 0 never leads.
              address=HOST:PORT[,...]
                  Where the other members reach it.
              label=KEY=VALUE
                  Text for your programs. label=KEY= removes one, and label= all.

            Otherwise the values are settings of the cluster:
            \(Setting.allCases.compactMap(\.help).joined(separator: "\n"))
            """
    )

    @Argument(
        help: ArgumentHelp(
            "The new values, after the name of a member if they are for one.",
            valueName: "key=value"
        ),
        completion: memberCompletion(or: MemberSettings.keys + settingNames)
    )
    package var assignments: [String]
    @OptionGroup var risk: ForceOptions
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        var change = try change()
        if case .setMember(let name, _) = change {
            try risk.confirm(riskOfVoters("Changing \(name)"))
        }
        var what = assignments.joined(separator: " ")
        if case .set(var settings) = change, let lease = settings.values[.lease],
            settings.values[.heartbeat] == nil
        {
            let old = try options.daemon.read { electd throws(ClientError) in try electd.timing() }
            let fitting = Setting.defaultHeartbeat(forLease: .milliseconds(lease))
            let heartbeat = UInt32(fitting.wholeMilliseconds)
            if old.heartbeat > lease / 3 {
                settings.values[.heartbeat] = heartbeat
                change = .set(settings)
                what += " and, to fit it, heartbeat=\(Setting.heartbeat.text(heartbeat))"
            }
        }
        // The change and the end of the job share the timeout.
        let daemon = options.daemon
        try options.make(change, force: risk.force, done: "set \(what)")
        guard case .set(let settings) = change else { return }
        if settings.values[.drift] != nil, isOutputTerminal {
            standardError("electctl: drift= has no effect; electd always allows for 10%")
        }
        if settings.jobs == false { try waitForJob(daemon) }
    }

    /// Waits until the leader reports that the job has ended. The leader may change meanwhile.
    private func waitForJob(_ daemon: LocalDaemon) throws(Failure) {
        let wait = LocalDaemon.Wait(goal: "until the job has ended")
        try daemon.wait(wait) { status -> Progress<Void> in
            if status.settings?.jobs == true {
                throw Failure(.failure, "another command has set jobs=on")
            }
            if status.job?.kind == .off { return .done(()) }
            let state = status.job?.text ?? status.text
            return .waiting(state, advice: "jobs=off is set, but the job may still run")
        }
    }

    private func change() throws -> Change {
        guard let first = assignments.first, !first.contains("=") else {
            try refuseDuplicates(assignments)
            var settings = ClusterSettings()
            for text in assignments {
                let (key, value) = try assignment(text)
                try settings.set(key, value)
            }
            return .set(settings)
        }
        let others = assignments.dropFirst()
        if settingNames.contains(first), !others.contains(where: { $0.contains("=") }) {
            let value = others.first ?? "VALUE"
            throw Failure(.usage, "'\(first)' has no value: write \(first)=\(value)")
        }
        guard !others.isEmpty else {
            throw Failure(
                .usage,
                "there is nothing to set for \(first): write a value, as in: set \(first) priority=50"
            )
        }
        try refuseDuplicates(assignments)
        var settings = MemberSettings()
        var labels: [String] = []
        for text in others {
            let (key, value) = try assignment(text)
            if key == "label" { labels.append(value) } else { try settings.set(key, value) }
        }
        if !labels.isEmpty {
            let status = try options.daemon.status(orFromFiles: false)
            let member = status.members.first { $0.name == first }
            settings.labels = try changed(member?.labels ?? Labels(), by: labels)
            if !labels.contains("") {
                settings.labelKeys = try labels.map { try assignment($0).key }
            }
        }
        return .setMember(name: first, settings)
    }
}

/// Applies label assignments: `url=a=b` sets the label `url`, `url=` removes it, and an empty text
/// removes all labels.
private func changed(_ labels: Labels, by texts: [String]) throws(Failure) -> Labels {
    var pairs = labels.pairs
    for text in texts {
        if text.isEmpty {
            pairs = []
            continue
        }
        let (key, value) = try assignment(text)
        guard !key.hasPrefix(LockLabel.prefix) else {
            throw Failure(
                .usage,
                "labels that begin with \(LockLabel.prefix) store locks: use \(command: "electctl lock") or "
                    + "\(command: "electctl unlock")"
            )
        }
        pairs.removeAll { $0.key == key }
        if !value.isEmpty { pairs.append(Labels.Pair(key: key, value: value)) }
    }
    return Labels(pairs)
}

private func refuseDuplicates(_ assignments: [String]) throws(Failure) {
    var keys: Set<String> = ["label"]
    for text in assignments.filter({ $0.contains("=") }) {
        let key = try assignment(text).key
        guard key == "label" || keys.insert(key).inserted else {
            throw Failure(.usage, "\(key)= is given twice: write it once")
        }
    }
}

private func assignment(_ text: String) throws(Failure) -> (key: String, value: String) {
    guard let equals = text.firstIndex(of: "=") else {
        throw Failure(.usage, "'\(text)' has no value: write key=value, as in lease=300ms")
    }
    return (String(text[..<equals]), String(text[text.index(after: equals)...]))
}

extension MemberSettings {
    fileprivate static let keys = ["role", "priority", "address", "label"]

    fileprivate mutating func set(_ key: String, _ value: String) throws(Failure) {
        guard Self.keys.contains(key) else {
            throw Failure(
                .usage,
                "a member has no setting \(key)=; it has role=, priority=, address= and label="
            )
        }
        do throws(OperatorValueError) {
            switch key {
            case "role": role = try OperatorValue.choice(value, "role")
            case "priority": priority = try OperatorValue.number(value, OperatorValue.priorities)
            default: addresses = try OperatorValue.reachable(value).map(\.description)
            }
        } catch {
            throw Failure(.usage, "\(key)= \(error)")
        }
        if addresses == [] {
            throw Failure(
                .usage,
                "address= is empty: write at least one address, as in address=10.0.0.1:7377"
            )
        }
    }
}

private let settingNames = Setting.allCases.map(\.name)

extension Setting {
    /// The entry in `electctl help set`; nil for a setting that is accepted only for compatibility.
    fileprivate var help: String? {
        let value =
            switch unit {
            case .milliseconds: "TIME"
            case .partsPerMillion, .count: "NUMBER"
            case .yesOrNo: "\(text(1))|\(text(0))"
            case .admission: Admission.allCases.map(\.rawValue).joined(separator: "|")
            }
        return purpose.map { "  \(name)=\(value)\n      \($0)" }
    }
}

extension ClusterSettings {
    fileprivate mutating func set(_ name: String, _ text: String) throws(Failure) {
        guard let setting = Setting.allCases.first(where: { $0.name == name }) else {
            throw Failure(.usage, Self.objection(to: name, text))
        }
        do throws(OperatorValueError) {
            values[setting] = try setting.value(text)
        } catch {
            throw Failure(.usage, "\(name)= \(error)")
        }
    }

    private static func objection(to key: String, _ value: String) -> String {
        if MemberSettings.keys.contains(key.lowercased()) {
            return
                "the cluster has no setting \(key)=; for a member, write its name first, as in: "
                + "set db2 \(key.lowercased())=\(value)"
        }
        if let meant = nearest(to: key, among: settingNames) {
            return "the cluster has no setting \(key)=; did you mean \(meant)=\(value)?"
        }
        let letters = key.lowercased().filter(\.isLetter)
        let keys = ConfigurationKey.allCases.filter { $0.name.lowercased() == letters }
        if keys.count == 1, let meant = keys.first {
            return "the cluster has no setting \(key)=; write \(meant.name)=\(value) in "
                + "[\(meant.section)] of electd.conf, on each host that needs it"
        }
        return
            "the cluster has no setting \(key)=; run \(command: "electctl set --help") for a list"
    }
}

extension Setting {
    fileprivate func value(_ text: String) throws(OperatorValueError) -> UInt32 {
        switch unit {
        case .milliseconds:
            let span = try OperatorValue.span(text, .zero ... .milliseconds(UInt32.max))
            return UInt32(clamping: span.wholeMilliseconds)
        case .partsPerMillion:
            let digits = text.hasSuffix("ppm") ? String(text.dropLast(3)) : text
            return try OperatorValue.number(digits, 0 ... .max)
        case .count:
            // Each of these settings has a narrower range, which the leader checks.
            if let count = UInt8(text) { return UInt32(count) }
            throw OperatorValueError("'\(text)' must be a small whole number; see electctl(1)")
        case .yesOrNo where self == .jobs && (try? OperatorValue.boolean(text)) == nil:
            throw OperatorValueError("'\(text)' is neither on nor off")
        case .yesOrNo: return try OperatorValue.boolean(text) ? 1 : 0
        case .admission:
            let admission: Admission = try OperatorValue.choice(text, "rule of admission")
            return admission.number
        }
    }
}
