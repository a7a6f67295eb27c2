// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The commands of a script that create hosts, and choose their releases.

extension Stage {
    /// A host that a script describes: its name in the story, and its entry in the list of members.
    struct HostDescription {
        let label: String
        let member: MemberEntry
    }

    /// `cluster` lets the story begin at this time, by which the founders have a leader.
    private static let bootstrapEnd = Instant.zero + .milliseconds(200)
    /// The heartbeat is this fraction of the lease, as in electd's default settings.
    private static let heartbeatsPerLease: UInt32 = 5
    /// Makes a member ephemeral, so that the cluster forgets it when it has been down for this long.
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
            for word in words.rest() { addBlankHost(try parseHost(word), origin: .join) }
        case .copy:
            let original = try nextHost(&words)
            addHost(try words.next(), member: original.member, record: original.record)
        case .namesake:
            let member = MemberEntry(id: try nextHost(&words).member.id.namesake)
            addBlankHost(HostDescription(label: try words.next(), member: member), origin: .join)
        case .release: try setProtocolVersions(words.rest())
        }
    }

    /// Reads a host with its properties, as in `n1`, `n2:witness`, `n3:0` for a priority, or `n4:ephemeral`.
    /// A host that already exists keeps its identity.
    func parseHost(_ word: String) throws(ScriptError) -> HostDescription {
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
        return HostDescription(label: label, member: member)
    }

    /// Adds the founders that the words describe. A word such as `lease=100ms` sets the lease
    /// instead.
    private func addFounders(_ words: [String]) throws(ScriptError) {
        var founders: [HostDescription] = []
        for word in words {
            if case ("lease", let value)? = ScriptWords.halves(of: word, around: "=") {
                setLease(try ScriptWords.span(value))
            } else {
                founders.append(try parseHost(word))
            }
        }
        let list = InitialList(founders.map { InitialList.Entry(name: $0.label, addresses: []) })
        initialList = list
        for founder in founders { addBlankHost(founder, origin: .bootstrap(list)) }
    }

    /// Sets the lease, and the heartbeat in proportion to it.
    private func setLease(_ lease: TimeSpan) {
        settings.leaseMilliseconds = UInt32(lease.millisecondsUp)
        settings.heartbeatMilliseconds = settings.leaseMilliseconds / Self.heartbeatsPerLease
    }

    private func addBlankHost(_ host: HostDescription, origin: Origin) {
        addHost(
            host.label,
            member: host.member,
            record: Record(node: host.member.id, origin: origin)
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
