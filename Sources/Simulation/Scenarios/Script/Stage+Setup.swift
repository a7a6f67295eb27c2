// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The commands of a script that create hosts, and choose their releases.

extension Stage {
    /// `cluster` lets the story begin at this time, by which the founders have a leader.
    private static let bootstrapEnd = Instant.zero + .milliseconds(200)
    /// The heartbeat is this fraction of the lease, as in electd's default settings.
    private static let heartbeatsPerLease: UInt32 = 5
    private static let ephemeralLabel = Label(key: ForgetAfter.label, value: "5s")

    func play(_ verb: SetupVerb, _ words: inout ScriptWords) throws(ScriptError) {
        switch verb {
        case .nodes: try addFounders(words.rest())
        case .cluster:
            try addFounders(words.rest())
            for host in hosts { start(host) }
            advance(by: Self.bootstrapEnd - now)
            clearLog()
        case .spare:
            for word in words.rest() { addBlankHost(try entry(word), origin: .join) }
        case .copy:
            let original = try nextHost(&words)
            addHost(try words.next(), member: original.member, record: original.record)
        case .namesake:
            let member = MemberEntry(id: try nextHost(&words).member.id.namesake)
            addBlankHost((try words.next(), member), origin: .join)
        case .release: try setProtocolVersions(words.rest())
        }
    }

    /// Reads a host with its properties, as in `n1`, `n2:witness`, `n3:0` for a priority, or `n4:ephemeral`.
    /// A host that already exists keeps its identity.
    func entry(_ word: String) throws(ScriptError) -> (label: String, member: MemberEntry) {
        let parts = word.split(separator: ":").map(String.init)
        guard let label = parts.first else { throw ScriptError("'\(word)' names no host") }
        var member = MemberEntry(id: host(label)?.member.id ?? NodeID(storyName: label))
        for property in parts.dropFirst() {
            if let priority = UInt16(property) {
                member.priority = priority
            } else if property == "ephemeral" {
                member.labels = [Self.ephemeralLabel]
            } else {
                member.role = try ScriptWords.role(property)
            }
        }
        return (label, member)
    }

    /// Reads the founders, and an optional setting such as `lease=100ms`.
    private func addFounders(_ words: [String]) throws(ScriptError) {
        var founders: [(label: String, member: MemberEntry)] = []
        for word in words {
            if case ("lease", let value)? = ScriptWords.halves(of: word, around: "=") {
                settings.leaseMilliseconds = UInt32(try ScriptWords.span(value).millisecondsUp)
                settings.heartbeatMilliseconds =
                    settings.leaseMilliseconds / Self.heartbeatsPerLease
            } else {
                founders.append(try entry(word))
            }
        }
        let list = InitialList(founders.map { InitialList.Entry(name: $0.label, addresses: []) })
        for founder in founders { addBlankHost(founder, origin: .bootstrap(list)) }
    }

    private func addBlankHost(_ entry: (label: String, member: MemberEntry), origin: Origin) {
        addHost(
            entry.label,
            member: entry.member,
            record: Record(node: entry.member.id, origin: origin)
        )
    }

    /// Reads hosts followed by a range of versions, as in `n1 n2 1-2`.
    private func setProtocolVersions(_ words: [String]) throws(ScriptError) {
        guard let (first, last) = words.last.flatMap({ ScriptWords.halves(of: $0, around: "-") }),
            let oldest = UInt8(first), let newest = UInt8(last)
        else { throw ScriptError("write: release n1 n2 1-2") }
        for label in words.dropLast() { try host(named: label).protocolVersions = oldest...newest }
    }
}
