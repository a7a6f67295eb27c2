// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

/// The error for a line of a story that is not a command.
struct Unplayable: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

// The commands of a story. Tests/Unit/README.md lists them.

extension Stage {
    func play(_ line: String) throws {
        let words = line.split(separator: " ").map(String.init)
        if line.hasPrefix("#") { return remark(String(line.dropFirst(2))) }
        guard let verb = words.first else { return }
        let rest = Array(words.dropFirst())
        // No host and no length of time has the name of a word that is missing.
        let first = rest.first ?? ""
        let second = rest.dropFirst().first ?? ""
        switch verb {
        case "nodes": try found(rest)
        case "founded":
            try found(rest)
            for host in hosts { start(host) }
            advance(.milliseconds(200) - (now - .zero))
            lines = []
        case "spare": for word in rest { add(entry(word), origin: .join) }
        case "advance": advance(try span(first))
        case "trip": trip = try span(first)
        case "far": try named(first).distance = try span(second)
        case "sync": sync = try span(first)
        case "settle": settle()
        case "show":
            hiddenKinds =
                first == "all" ? [] : first == "less" ? Self.usual : hiddenKinds.subtracting(rest)
        case "hide": hiddenKinds.formUnion(rest)
        case "hold": holding.append(try rule(rest))
        case "unhold": holding = []
        case "deliver": for letter in try take(rest) { arrive(letter) }
        case "drop": for letter in try take(rest) { annotate(letter.text + " (dropped)") }
        case "duplicate":
            let copies = heldBack
            for letter in try take(rest) { arrive(letter) }
            heldBack = copies
        case "cut": cuts.append(try rule(rest))
        case "partition": partition(rest)
        case "heal": cuts = []
        case "slew":
            guard let ppm = Int64(second.replacing("ppm", with: "")) else {
                throw Unplayable("'\(second)' is not a rate; write -100000ppm")
            }
            try named(first).slew(ppm, from: now)
        case "release":
            let ends = (rest.last ?? "").split(separator: "-").compactMap { UInt8($0) }
            guard ends.count == 2 else { throw Unplayable("write: release n1 n2 1-2") }
            for label in rest.dropLast() { try named(label).versions = ends[0]...ends[1] }
        case "leave":
            try named(first).isRestarting = true
            step(try named(first), .asked(.restart(grace: try span(second))))
        case "ask": try ask(named(first), Array(rest.dropFirst()))
        case "install":
            let host = try named(first)
            let units = rest.dropFirst()
            host.hasJob = !units.isEmpty
            host.units = units.map { Inventory.Item($0) }
            annotate("\(host.label) has the units [\(units.joined(separator: " "))]")
            updateJob(host) {
                $0.hasJob = host.hasJob
                $0.units = host.units
            }
        case "giveup":
            for number in 0..<requests {
                step(try named(first), .asked(.abandon(RequestID(number + 1))))
            }
        case "disk":
            let host = try named(first)
            guard let disk = Host.Disk(rawValue: second) else {
                throw Unplayable("write: disk n1 good, slow or failing")
            }
            host.disk = disk
            if disk != .slow, host.writing != nil { host.writeDue = now + sync }
        case "copy":
            let host = try named(first)
            add(second, host.member, host.record)
        case "namesake":
            add(
                (second, MemberEntry(id: try named(first).member.id.rekeyed(by: 0x80))),
                origin: .join
            )
        case "located":
            let address = rest.count > 2 ? rest[2] : nil
            step(try named(first), .located(try named(second).member.id, address: address))
        case "unreachable": step(try named(first), .unreachable(try named(second).member.id))
        default:
            for host in rest.isEmpty ? hosts : try rest.map(named) { try play(verb, host) }
        }
    }

    /// The commands for each of the hosts that are named, or for all.
    private func play(_ verb: String, _ host: Host) throws {
        switch verb {
        case "start", "restart": start(host)
        case "crash": crash(host)
        case "pause": host.isPaused = true
        case "resume": resume(host)
        case "stop": step(host, .asked(.stop))
        case "held", "letgo":
            host.isHeld = verb == "held"
            host.jobUntil = .zero
            annotate(
                "\(host.label)'s programs " + (host.isHeld ? "hold its leadership" : "have ended")
            )
            updateJob(host) { $0.isHeld = verb == "held" }
        case "ready", "unready":
            annotate("\(host.label) is " + (verb == "ready" ? "ready" : "not ready"))
            updateJob(host) { $0.unreadyReason = verb == "ready" ? nil : .other("") }
        case "idle":
            annotate("\(host.label) runs nothing")
            updateJob(host) { $0.isIdle = true }
        case "units", "nounits":
            host.hasJob = verb == "units"
            annotate("\(host.label) has " + (verb == "units" ? "units" : "no units"))
            updateJob(host) { $0.hasJob = verb == "units" }
        case "calloff":
            annotate("\(host.label)'s programs do not end in time")
            step(host, .asked(.abortHandover("job.service did not stop in time")))
        case "outdated": host.isOutdated = true
        case "image": host.image = host.record
        case "rollback": host.record = host.image ?? host.record
        case "wipe": wipe(host)
        case "regreet": greetAll(host)
        case "members": members(host)
        case "status": status(host)
        case "record": record(host)
        default: throw Unplayable("no story has the word '\(verb)'")
        }
    }

    private func named(_ label: String) throws -> Host {
        guard let host = host(label) else { throw Unplayable("there is no host '\(label)'") }
        return host
    }

    private func span(_ word: String) throws -> Span {
        let units: [(String, Int64)] = [("us", 1), ("ms", 1000), ("s", 1_000_000)]
        for (unit, micro) in units where word.hasSuffix(unit) {
            if let count = Int64(word.dropLast(unit.count)) { return .microseconds(count * micro) }
        }
        throw Unplayable("'\(word)' is not a length of time; write 20ms")
    }

    /// `n1`, `n2:witness`, `n3:observer`, `n4:0` (a priority), `n5:ephemeral` (forgotten after 5 s).
    private func entry(_ word: String) -> (label: String, member: MemberEntry) {
        let parts = word.split(separator: ":").map(String.init)
        let key = PublicKey(words: (UInt64(parts[0].drop { !$0.isNumber }) ?? 0, 0, 0, 1))
        var member = MemberEntry(id: host(parts[0])?.member.id ?? NodeID(name: parts[0], key: key))
        for part in parts.dropFirst() {
            member.role = VotingRole.allCases.first { "\($0)" == part } ?? member.role
            if part == "ephemeral" { member.labels = [Label(key: ForgetAfter.label, value: "5s")] }
            member.priority = UInt16(part) ?? member.priority
        }
        return (parts[0], member)
    }

    private func found(_ words: [String]) throws {
        for word in words where word.hasPrefix("lease=") {
            let time = UInt32(try span(String(word.dropFirst(6))).millisecondsUp)
            settings.leaseMilliseconds = time
            settings.heartbeatMilliseconds = time / 5
        }
        let entries = words.filter { !$0.contains("=") }.map(entry)
        let list = InitialList(entries.map { InitialList.Entry(name: $0.label, addresses: []) })
        for entry in entries { add(entry, origin: .bootstrap(list)) }
    }

    private func add(_ entry: (label: String, member: MemberEntry), origin: Origin) {
        add(entry.label, entry.member, Record(node: entry.member.id, origin: origin))
    }

    private func rule(_ words: [String]) throws -> Rule {
        let ends = (words.first ?? "*>*").split(separator: ">").map(String.init)
        guard ends.count == 2 else {
            throw Unplayable("not a way: '\(words.first ?? "")'; write n1>n2 or n1>*")
        }
        return Rule(from: ends[0], to: ends[1], kind: words.dropFirst().first)
    }

    /// Takes held messages, in the order in which they were sent.
    private func take(_ words: [String]) throws -> [Letter] {
        let rule = try rule(words)
        let taken = heldBack.filter { rule.matches($0) }
        heldBack.removeAll { rule.matches($0) }
        if taken.isEmpty { throw Unplayable("nothing of that is held back") }
        return taken
    }

    /// `partition n1 | n2 n3`: no message crosses.
    private func partition(_ words: [String]) {
        let sides = words.split(separator: "|").map(Array.init)
        for (index, side) in sides.enumerated() {
            for (other, far) in sides.enumerated() where other != index {
                for from in side {
                    for to in far { cuts.append(Rule(from: from, to: to, kind: nil)) }
                }
            }
        }
    }

    /// The process is killed. A write that is under way is lost.
    private func crash(_ host: Host) {
        host.die()
        annotate(host, .crashes, "is killed")
    }

    private func resume(_ host: Host) {
        host.isPaused = false
        annotate(host, .starts, "continues, " + (host.leads(now) ? "leading" : "not leading"))
        if let deadline = host.replica?.deadline, deadline <= host.clock(now) {
            step(host, .deadline)
        }
        let inbox = host.inbox
        host.inbox = []
        for letter in inbox { arrive(letter) }
    }

    /// The disk is lost. The process ends, and the next one has a new identity.
    private func wipe(_ host: Host) {
        if host.replica != nil { crash(host) }
        annotate(host, .breaks, "loses its disk")
        host.member.id = host.member.id.rekeyed(by: 1)
        host.record = Record(node: host.member.id, origin: .join)
        host.page = .unsure
        host.jobMemory = nil
    }

    // Commands of operators.

    private func ask(_ host: Host, _ words: [String]) throws {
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
    private func command(_ words: [String]) throws -> Command {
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

    private func role(_ word: String) throws -> VotingRole {
        guard let role = VotingRole.allCases.first(where: { "\($0)" == word }) else {
            throw Unplayable("'\(word)' is not a role")
        }
        return role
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

    // The state of a host, as a story shows it.

    /// The members as this host knows them.
    private func members(_ host: Host) {
        guard let decree = host.record.decided else {
            return annotate("\(host.label) has no decree")
        }
        let words = decree.state.members.map { member in
            var text = "\(member.id):\(member.role)"
            if member.priority != 100 { text += ":\(member.priority)" }
            if let asked = member.asked { text += " (asked \(asked))" }
            if !member.isUp { text += " down" }
            if member.isDrained { text += " drained" }
            if !member.allAddresses.isEmpty {
                text += " at " + member.allAddresses.joined(separator: " ")
            }
            return text
        }
        annotate("\(host.label) slot=\(decree.slot): " + words.joined(separator: ", "))
        for entry in decree.state.announced {
            annotate("  \(entry.name) may join as \(entry.role)")
        }
        if let pause = decree.state.pause { annotate("  paused for \(pause.span)") }
    }

    private func status(_ host: Host) {
        guard let replica = host.replica else {
            let page = host.leads(now) ? ", its page says leader" : ""
            return annotate("\(host.label) down\(page)")
        }
        let clock = host.clock(now)
        let answer = replica.answer(at: clock)
        var text = "\(host.label) \(answer.standing)"
        if let decree = answer.decree { text += " slot=\(decree.slot) epoch=\(decree.epoch)" }
        if answer.standing != .unsure { text += " for \(answer.validUntil - clock)" }
        let view = replica.view(at: clock)
        let waiting = view.applicants.map { ", \($0) waits to be admitted" }.joined()
        annotate(text + "; " + view.activity + waiting)
    }

    /// The content of the disk.
    private func record(_ host: Host) {
        let record = host.record
        var text = "\(host.label) \(record.id) slot=\(record.decided?.slot ?? 0)"
        text += " promised=\(record.promised)"
        if record.maxLease > settings.lease { text += " longest grant=\(record.maxLease)" }
        if let accepted = record.accepted {
            text += " accepted=\(accepted.ballot) leader=\(accepted.value.leader)"
        }
        annotate(text)
    }
}

extension NodeID {
    /// A node with the same name and another key.
    fileprivate func rekeyed(by step: UInt64) -> NodeID {
        NodeID(name: name, key: PublicKey(words: (key.words.0, key.words.1 + step, 0, 1)))
    }
}
