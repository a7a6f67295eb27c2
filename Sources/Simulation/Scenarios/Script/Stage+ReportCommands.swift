// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The commands `members`, `status` and `record` of a script, which write a host's state into the story.

extension Stage {
    /// Lists the members, the hosts that may join and any pause, from the newest decree on the
    /// disk.
    func logMembers(of host: Host) {
        guard let decree = host.record.decided else { return log("\(host.label) has no decree") }
        let members = decree.state.members.map(Self.describe).joined(separator: ", ")
        log("\(host.label) slot=\(decree.slot): \(members)")
        for announcement in decree.state.announced {
            log("  \(announcement.name) may join as \(announcement.role)")
        }
        if let pause = decree.state.pause { log("  paused for \(pause.span)") }
    }

    /// Describes a member by its name and role, followed by any priority other than the default,
    /// the role that it is waiting for, its state and its addresses.
    private static func describe(_ member: MemberEntry) -> String {
        let defaultPriority = MemberEntry(id: member.id).priority
        var text = "\(member.id):\(member.role)"
        if member.priority != defaultPriority { text += ":\(member.priority)" }
        if let asked = member.asked { text += " (asked \(asked))" }
        if !member.isUp { text += " down" }
        if member.isDrained { text += " drained" }
        if !member.allAddresses.isEmpty {
            text += " at " + member.allAddresses.joined(separator: " ")
        }
        return text
    }

    /// Says what the host would answer an application now, and what it is busy with.
    func logStatus(of host: Host) {
        guard let replica = host.replica else {
            return log("\(host.label) down" + (host.leads(now) ? ", its page says leader" : ""))
        }
        let time = host.clock(now)
        let answer = replica.answer(at: time)
        let view = replica.view(at: time)
        var text = "\(host.label) \(answer.standing)"
        if let decree = answer.decree { text += " slot=\(decree.slot) epoch=\(decree.epoch)" }
        if answer.standing != .unsure { text += " for \(answer.validUntil - time)" }
        text += "; \(view.activity)"
        for applicant in view.applicants { text += ", \(applicant) waits to be admitted" }
        log(text)
    }

    /// Shows the contents of the host's disk.
    func logRecord(of host: Host) {
        let record = host.record
        var text = "\(host.label) \(record.id) slot=\(host.slot) promised=\(record.promised)"
        if record.maxLease > settings.lease { text += " longest grant=\(record.maxLease)" }
        if let accepted = record.accepted {
            text += " accepted=\(accepted.ballot) leader=\(accepted.value.leader)"
        }
        log(text)
    }
}
