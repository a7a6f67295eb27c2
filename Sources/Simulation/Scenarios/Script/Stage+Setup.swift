// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension Stage {
    /// `n1`, `n2:witness`, `n3:observer`, `n4:0` (a priority), `n5:ephemeral` (forgotten after 5 s).
    func entry(_ word: String) -> (label: String, member: MemberEntry) {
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

    func found(_ words: [String]) throws {
        for word in words where word.hasPrefix("lease=") {
            let time = UInt32(try span(String(word.dropFirst(6))).millisecondsUp)
            settings.leaseMilliseconds = time
            settings.heartbeatMilliseconds = time / 5
        }
        let entries = words.filter { !$0.contains("=") }.map(entry)
        let list = InitialList(entries.map { InitialList.Entry(name: $0.label, addresses: []) })
        for entry in entries { add(entry, origin: .bootstrap(list)) }
    }

    func add(_ entry: (label: String, member: MemberEntry), origin: Origin) {
        add(entry.label, entry.member, Record(node: entry.member.id, origin: origin))
    }
}
