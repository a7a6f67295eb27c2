// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

// Scenarios: what they ask of the stage, and the diagram.

extension Stage {
    /// Runs these commands, and then begins the diagram.
    convenience init(_ commands: String...) {
        self.init()
        hiddenKinds.formUnion(["canvass", "join"])
        for command in commands { run(command) }
        diagram = Diagram(columns: hosts.map(\.label), showsTime: true, lines: hosts.map(\.line))
        diagramStart = now
        lines = []
    }

    /// Runs commands that are known to be right.
    func run(_ commands: String...) {
        for command in commands {
            do { try play(command) } catch { preconditionFailure("\(command): \(error)") }
        }
    }

    subscript(label: String) -> Host {
        guard let host = host(label) else { preconditionFailure("no host \(label) in this story") }
        return host
    }

    /// The leader by the lease pages; nil if there is none or more than one.
    var leader: String? {
        let leaders = hosts.filter { $0.leads(now) }
        return leaders.count == 1 ? leaders[0].label : nil
    }

    func standing(_ label: String) -> Standing {
        let host = self[label]
        return host.replica?.answer(at: host.clock(now)).standing ?? .unsure
    }

    /// The leader that every other running host follows; nil if there is none.
    var commonLeader: String? {
        guard let leader else { return nil }
        let isCommon = hosts.allSatisfy { host in
            host.replica == nil || host.label == leader
                || (standing(host.label) == .follower
                    && host.page.decree?.leader == self[leader].member.id)
        }
        return isCommon ? leader : nil
    }

    /// Whether every running host says that it is unsure, and no page names its host as leader.
    var areAllUnsure: Bool {
        hosts.allSatisfy {
            !$0.leads(now) && ($0.replica == nil || standing($0.label) == .unsure)
        }
    }

    /// Whether a line of the story has this text.
    func tells(_ text: String) -> Bool { lines.contains { $0.contains(text) } }

    func claim(_ summary: String, _ holds: Bool) {
        claims.append(Claim(summary: summary, holds: holds))
    }

    /// Lets time pass until this is so.
    func claim(_ summary: String, soon isSo: @autoclosure () -> Bool) {
        claim(summary, run(until: isSo()))
    }

    /// Ends the story, with two claims that every story makes.
    func act(_ title: String? = nil) -> Act {
        claim("at no moment did two hosts lead, and no epoch had two leaders", !tells("TWO LEA"))
        claim("no slot has two decrees", !tells("TWO DECREES"))
        diagram.lines = hosts.map(\.line)
        return Act(title: title, diagram: diagram, claims: claims)
    }
}
