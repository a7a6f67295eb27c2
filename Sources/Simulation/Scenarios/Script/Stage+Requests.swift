// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension Stage {
    // Commands of operators.

    func ask(_ host: Host, _ words: [String]) throws {
        requests += 1
        let id = RequestID(requests)
        if words.first == "members" {
            let members = words.dropFirst().map { entry($0).member }
            return step(host, .asked(.members(members, id: id)))
        }
        let command = try command(words.filter { !$0.hasPrefix("--") })
        let ask = Ask(id: id, command: command, force: words.contains("--force"))
        step(host, .asked(.command(ask, retriesIfPostponed: words.contains("--patient"))))
    }

    /// `transfer n2`, `add n4 witness`, `remove n3`, `replace n3 n4`, `set n3 role=observer`, `set
    /// lease=300ms`, `drain n1`, `undrain n1`, `pause 10s`, `resume`.
    func command(_ words: [String]) throws -> Command {
        let name = words.count > 1 ? words[1] : ""
        let other = words.count > 2 ? words[2] : ""
        switch words.first {
        case "transfer": return .transfer(to: name.isEmpty ? nil : name)
        case "add": return .admit(name: name, role: try role(other.isEmpty ? "voter" : other))
        case "remove": return .remove(name: name)
        case "replace": return .replace(name: name, by: other)
        case "set" where name.contains("="): return .settings(try settingsChange(words.dropFirst()))
        case "set": return .set(name: name, try memberChange(words.dropFirst(2)))
        case "drain": return .drain(name: name)
        case "undrain": return .undrain(name: name)
        case "pause": return .pause(milliseconds: UInt64(try span(name).millisecondsUp))
        case "resume": return .resume
        default: throw Unplayable("no host can be asked to '\(words.first ?? "")'")
        }
    }

    private func memberChange(_ words: ArraySlice<String>) throws -> MemberChange {
        var change = MemberChange()
        for word in words {
            let pair = word.split(separator: "=").map(String.init)
            switch (pair[0], pair.last ?? "") {
            case ("role", let value): change.role = try role(value)
            case ("priority", let value): change.priority = UInt16(value)
            case ("address", let value): change.addresses = [value]
            case ("label", let value): change.labels = [Label(key: "label", value: value)]
            default: throw Unplayable("a member has no '\(pair[0])'")
            }
        }
        return change
    }

    private func settingsChange(_ words: ArraySlice<String>) throws -> SettingsChange {
        var change: SettingsChange = [:]
        for word in words {
            let pair = word.split(separator: "=").map(String.init)
            guard let setting = Setting.allCases.first(where: { $0.name == pair[0] }) else {
                throw Unplayable("there is no setting '\(pair[0])'")
            }
            let value = pair.last ?? ""
            let named =
                ["no": 0, "yes": 1, "off": 0, "on": 1][value] ?? Admission(rawValue: value)?.number
            change[setting] =
                try named ?? UInt32(value) ?? UInt32(span(value).millisecondsUp)
        }
        return change
    }
}
