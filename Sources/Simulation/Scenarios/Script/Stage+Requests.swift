// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The command `ask` of a script, which submits an operator's request in the words of `electctl`:
//
//     transfer n2      add n4 witness      replace n3 n4      set n3 role=observer      pause 10s
//     drain n1         undrain n1          remove n3          set lease=300ms           resume

extension Stage {
    private enum RequestVerb: String {
        case transfer, add, remove, replace, set, drain, undrain, pause, resume
        /// Requests any list of members, which no real operator can.
        case members
    }

    private enum MemberProperty: String { case role, priority, address, label }

    /// The words for a Boolean setting, with the numbers that a `SettingsChange` has for them.
    private static let booleanValues: [String: UInt32] = ["no": 0, "off": 0, "yes": 1, "on": 1]

    func submitRequest(_ words: inout ScriptWords, to host: Host) throws(ScriptError) {
        requestCount += 1
        step(host, .asked(try request(&words, id: RequestID(requestCount))))
    }

    private func request(_ words: inout ScriptWords, id: RequestID) throws(ScriptError)
        -> LocalRequest
    {
        let isForced = words.takeFlag("--force")
        let retries = words.takeFlag("--retry")
        let command: Command
        switch try words.next("something that a host can be asked to do") as RequestVerb {
        case .members: return .members(try words.rest().map(parseHost).map(\.member), id: id)
        case .transfer: command = .transfer(to: words.nextIfPresent())
        case .add:
            command = try .admit(
                name: words.next(),
                role: words.nextIfPresent().map(ScriptWords.role) ?? .voter
            )
        case .remove: command = .remove(name: try words.next())
        case .replace: command = try .replace(name: words.next(), by: words.next())
        // Without the name of a member, `set` changes the cluster's settings.
        case .set where words.peek?.contains("=") == true:
            command = .settings(try Self.settingsChange(words.rest()))
        case .set: command = try .set(name: words.next(), Self.memberChange(words.rest()))
        case .drain: command = .drain(name: try words.next())
        case .undrain: command = .undrain(name: try words.next())
        case .pause: command = .pause(milliseconds: UInt64(try words.nextSpan().millisecondsUp))
        case .resume: command = .resume
        }
        return .command(Ask(id: id, command: command, force: isForced), retriesIfPostponed: retries)
    }

    private static func memberChange(_ assignments: [String]) throws(ScriptError) -> MemberChange {
        var change = MemberChange()
        for assignment in assignments {
            let (key, value) = try keyAndValue(of: assignment)
            switch try ScriptWords.value(of: key, "a property of a member") as MemberProperty {
            case .role: change.role = try ScriptWords.role(value)
            case .priority: change.priority = UInt16(value)
            case .address: change.addresses = [value]
            case .label: change.labels = [Label(key: key, value: value)]
            }
        }
        return change
    }

    private static func settingsChange(_ assignments: [String]) throws(ScriptError)
        -> SettingsChange
    {
        var change: SettingsChange = [:]
        for assignment in assignments {
            let (key, value) = try keyAndValue(of: assignment)
            guard let setting = Setting.allCases.first(where: { $0.name == key }) else {
                throw ScriptError("there is no setting '\(key)'")
            }
            change[setting] = try settingValue(value)
        }
        return change
    }

    /// Reads a Boolean, a mode of admission, a number, or a length of time.
    private static func settingValue(_ word: String) throws(ScriptError) -> UInt32 {
        if let number = booleanValues[word] { return number }
        if let number = Admission(rawValue: word)?.number { return number }
        if let number = UInt32(word) { return number }
        return UInt32(try ScriptWords.span(word).millisecondsUp)
    }

    private static func keyAndValue(of assignment: String) throws(ScriptError) -> (String, String) {
        guard let halves = ScriptWords.halves(of: assignment, around: "=") else {
            throw ScriptError("'\(assignment)' has no value; write key=value")
        }
        return halves
    }
}
