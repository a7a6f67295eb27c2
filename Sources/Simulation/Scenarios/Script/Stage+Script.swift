// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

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

    func named(_ label: String) throws -> Host {
        guard let host = host(label) else { throw Unplayable("there is no host '\(label)'") }
        return host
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
}
