// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension Stage {
    // The state of a host, as a story shows it.

    /// The members as this host knows them.
    func members(_ host: Host) {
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

    func status(_ host: Host) {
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
    func record(_ host: Host) {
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
