// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// The fault `membership`: a careless operator submits random commands. Most of them are mistakes, and
// the replica must refuse those that are unsafe. The weights and ranges are merely plausible choices.

extension World {
    private enum CommandKind {
        case remove, setRole, setPriority, replace, admit, drain, undrain, pause, resume
        case setLabels, setAddresses, changeSettings
    }

    /// Submits either a whole list of members or a command. Half of the commands are forced.
    mutating func submitRandomRequest() {
        if faultPRNG.flipCoin() { return submitRandomMemberList() }
        submit(drawCommand(), force: faultPRNG.flipCoin())
    }

    private mutating func drawCommand() -> Command {
        let kind: CommandKind = faultPRNG.pick(weighted: [
            .remove: 2, .setRole: 2, .setPriority: 1, .replace: 1, .admit: 1, .drain: 2,
            .undrain: 2, .pause: 1, .resume: 1, .setLabels: 1, .setAddresses: 2,
            .changeSettings: 3,
        ])
        switch kind {
        case .remove: return .remove(name: drawName())
        case .setRole:
            let name = drawName()
            return .set(name: name, MemberChange(role: faultPRNG.pick(from: VotingRole.allCases)))
        case .setPriority:
            // A third of these commands forbid the member to lead, and the others make it preferred.
            let raised = MemberEntry.defaultPriority * 3 / 2
            return .set(name: drawName(), MemberChange(priority: faultPRNG.one(in: 3) ? 0 : raised))
        case .replace: return .replace(name: drawName(), by: drawName())
        case .admit: return .admit(name: drawName(), role: faultPRNG.flipCoin() ? .voter : .witness)
        case .drain: return .drain(name: drawName())
        case .undrain: return .undrain(name: drawName())
        case .pause:
            let longest = plan.longestElectionPause.wholeMilliseconds
            return .pause(milliseconds: UInt64(faultPRNG.pick(1...longest)))
        case .resume: return .resume
        case .setLabels: return drawLabelChange()
        case .setAddresses: return drawAddressChange()
        case .changeSettings: return .settings(drawSettingsChange())
        }
    }

    private mutating func drawLabelChange() -> Command {
        // Long decrees matter only to real sessions, which send them in fragments.
        let countMax = plan.usesRealSessions ? Label.manyCount : 3
        let lengthLimit = plan.usesRealSessions ? Label.longValueLength : 20
        let count = faultPRNG.pick(0...countMax)
        let labels = (0..<count).map { number in
            Label.filler(number: number, length: faultPRNG.below(lengthLimit), character: "w")
        }
        return .set(name: drawName(), MemberChange(labels: labels))
    }

    /// Gives a member one or two addresses. Its first address always stays in the list, because a host
    /// that has moved may return to it.
    private mutating func drawAddressChange() -> Command {
        let host = faultPRNG.below(plan.hostCount)
        let owner = hosts[host].stateOwner
        let first = HostAddress(host: owner)
        let second = HostAddress(host: owner, number: faultPRNG.below(HostAddress.countPerHost))
        var addresses = [first]
        if second != first {
            addresses = faultPRNG.flipCoin() ? [second, first] : [first, second]
        }
        return .set(name: hosts[host].node.name, MemberChange(addresses: addresses.map(\.text)))
    }

    private mutating func drawSettingsChange() -> SettingsChange {
        var change: SettingsChange = [:]
        // The lease is never longer than planned, because `electionBound` depends on it.
        let quarters: UInt32 = faultPRNG.pick(2...4)
        let lease = max(
            Settings.leaseLimits.lowerBound,
            plan.settings.leaseMilliseconds * quarters / 4
        )
        change[.lease] = lease
        let heartbeatsPerLease: UInt32 = faultPRNG.pick(3...8)
        change[.heartbeat] = lease / heartbeatsPerLease
        if faultPRNG.one(in: 3) {
            // A third of the changes also set the drift. It is never lower than planned, because the
            // clocks do not get any better.
            let allowed = Int64(plan.settings.driftPPM)...Plan.clockPPMMax
            change[.drift] = UInt32(faultPRNG.pickLogUniform(allowed))
        }
        // A quarter of the changes switch each automatic rule off, or make joins wait for approval.
        change[.autoPromote] = SettingValue.flag(!faultPRNG.one(in: 4))
        change[.autoReplace] = SettingValue.flag(!faultPRNG.one(in: 4))
        change[.admission] = (faultPRNG.one(in: 4) ? Admission.approve : .open).number
        change[.maxVoters] = faultPRNG.pick(1...7) as UInt32
        let leasesUntilDown: UInt32 = faultPRNG.pick(1...4)
        change[.downAfter] = lease * leasesUntilDown
        if plan.has(.upgrade) {
            change[.protocolVersion] = UInt32(faultPRNG.pick(1...Self.newestProtocolVersion))
        }
        // A quarter of the changes let a preferred host take over after two leases.
        change[.preemptAfter] = faultPRNG.one(in: 4) ? lease * 2 : SettingValue.off
        return change
    }
}
