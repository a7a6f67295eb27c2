// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    /// Gives a host a random command, or any list of members. Most of these are mistakes, and the
    /// replica must refuse what is unsafe.
    mutating func operate() {
        if faultDice.one(in: 2) { return changeMembers() }
        order(anyCommand(), force: faultDice.one(in: 2))
    }

    private mutating func anyCommand() -> Command {
        switch faultDice.below(19) {
        case 0, 1: .remove(name: anyName())
        case 2, 3: .set(name: anyName(), MemberChange(role: faultDice.choose(VotingRole.allCases)))
        case 4: .set(name: anyName(), MemberChange(priority: faultDice.one(in: 3) ? 0 : 150))
        case 5: .replace(name: anyName(), by: anyName())
        case 6: .admit(name: anyName(), role: faultDice.one(in: 2) ? .voter : .witness)
        case 7, 8: .drain(name: anyName())
        case 9, 10: .undrain(name: anyName())
        case 11: .pause(milliseconds: UInt64(faultDice.pick(1...plan.lease * 2 / 1_000_000)))
        case 12: .resume
        case 13: relabel()
        case 14, 15: readdress()
        default: .settings(anySettings())
        }
    }

    private mutating func relabel() -> Command {
        // The length of a decree matters only for real sessions.
        let (count, length) = plan.isSealed ? (12, 240) : (3, 20)
        let labels = (0..<faultDice.below(count + 1)).map {
            Label(key: "k\($0)", value: String(repeating: "w", count: faultDice.below(length)))
        }
        return .set(name: anyName(), MemberChange(labels: labels))
    }

    /// The first address is always there, because a host that moved may return to it.
    private mutating func readdress() -> Command {
        let host = faultDice.below(plan.hosts)
        let stateOwner = hosts[host].stateOwner
        var addresses = [Place(stateOwner).text]
        let other = Place(stateOwner, faultDice.below(Self.places)).text
        if !addresses.contains(other) { addresses.insert(other, at: faultDice.below(2)) }
        return .set(name: hosts[host].node.name, MemberChange(addresses: addresses))
    }

    private mutating func anySettings() -> SettingsChange {
        var change: SettingsChange = [:]
        // Not longer than planned, because the time that an election may take depends on it.
        let lease = max(20, plan.settings.leaseMilliseconds * UInt32(faultDice.pick(2...4)) / 4)
        change[.lease] = lease
        change[.heartbeat] = lease / UInt32(faultDice.pick(3...8))
        // Not less than the real error of the clocks.
        if faultDice.one(in: 3) {
            let bound = Int64(plan.settings.driftPPM)...100_000
            change[.drift] = UInt32(faultDice.pickLog(bound))
        }
        change[.autoPromote] = faultDice.one(in: 4) ? 0 : 1
        change[.autoReplace] = faultDice.one(in: 4) ? 0 : 1
        change[.admission] = (faultDice.one(in: 4) ? Admission.approve : .open).number
        change[.maxVoters] = UInt32(faultDice.pick(1...7))
        change[.downAfter] = lease * UInt32(faultDice.pick(1...4))
        if plan.has(.upgrade) { change[.protocolVersion] = UInt32(faultDice.pick(1...4)) }
        change[.preemptAfter] = faultDice.one(in: 4) ? lease * 2 : 0
        return change
    }

    mutating func anyName() -> String { hosts[faultDice.below(plan.hosts)].node.name }

    private mutating func changeMembers() {
        let from = faultDice.below(plan.hosts)
        guard let decree = hosts[from].page.decree else { return }
        var members = decree.state.members
        let host = faultDice.below(plan.hosts)
        let node = hosts[host].node
        if let index = members.firstIndex(where: { $0.id == node }) {
            switch faultDice.below(6) {
            case 0, 1: members.remove(at: index)
            case 2: members[index].priority = members[index].priority == 0 ? 100 : 0
            case 3: members[index].role = .witness
            default: members[index].role = members[index].role == .voter ? .observer : .voter
            }
        } else if let index = members.firstIndex(where: { $0.id.name == node.name }) {
            members[index].id = node
        } else {
            var member = MemberEntry(id: node, role: faultDice.one(in: 2) ? .voter : .observer)
            member.addresses = hosts[host].member.addresses
            members.append(member)
        }
        if faultDice.one(in: 4), members.count > 2 {
            members.remove(at: faultDice.below(members.count))
        }
        give(.members(members, id: requestID()), to: victim())
    }
}
