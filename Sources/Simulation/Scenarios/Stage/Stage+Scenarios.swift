// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The interface for scenarios and tests, which play commands and then make claims about the result.

extension Stage {
    /// Plays these commands as a preparation, and then begins the diagram.
    convenience init(_ commands: String...) {
        self.init()
        hiddenKinds.formUnion([.canvass, .join])
        for command in commands { run(command) }
        beginDiagram()
        clearLog()
    }

    /// Plays commands that are part of the source code, so that a wrong one is a programming error.
    func run(_ commands: String...) {
        for command in commands {
            do { try play(command) } catch { preconditionFailure("\(command): \(error)") }
        }
    }

    // Questions.

    subscript(label: String) -> Host {
        guard let host = host(label) else { preconditionFailure("no host \(label) in this story") }
        return host
    }

    /// The leader according to the lease pages; nil if there is none, or more than one.
    var leader: String? {
        let leaders = hosts.filter { $0.leads(now) }
        return leaders.count == 1 ? leaders.first?.label : nil
    }

    /// What the host's replica would answer at this moment.
    func standing(_ label: String) -> Standing {
        let host = self[label]
        return host.replica?.answer(at: host.clock(now)).standing ?? .unsure
    }

    /// The leader that every other running host follows; nil if there is none.
    var commonLeader: String? {
        guard let leader else { return nil }
        let others = hosts.filter { $0.replica != nil && $0.label != leader }
        let allFollow = others.allSatisfy { host in
            standing(host.label) == .follower && host.page.decree?.leader == self[leader].member.id
        }
        return allFollow ? leader : nil
    }

    /// Whether every running host says that it is unsure, and no page names its own host as the leader.
    var areAllUnsure: Bool { hosts.allSatisfy { !$0.leads(now) && standing($0.label) == .unsure } }

    /// The results of the commands that were submitted to this host, in their order.
    func results(on label: String) -> [Outcome] {
        events.compactMap { host, event in
            if host == label, case .answered(_, let outcome) = event { outcome } else { nil }
        }
    }

    /// The epochs in which a host has begun to lead since the preparation.
    var ledEpochs: [UInt64] {
        events.compactMap { _, event in if case .leads(let epoch) = event { epoch } else { nil } }
    }

    func hasCeasedToLead(_ label: String) -> Bool {
        events.contains { host, event in if case .ceased = event { host == label } else { false } }
    }

    /// Whether any of the `lines` contains this text, for the tests of what operators get to read.
    func tells(_ text: String) -> Bool { lines.contains { $0.contains(text) } }

    // Claims.

    func claim(_ summary: String, _ holds: Bool) {
        claims.append(Claim(summary: summary, holds: holds))
    }

    /// Lets time pass until the claim holds, but for at most a minute.
    func claim(_ summary: String, soon condition: @autoclosure () -> Bool) {
        claim(summary, run(until: condition()))
    }

    /// Ends the story with the two claims that every story makes.
    func finishAct(_ title: String? = nil) -> Act {
        claim(
            "at no moment did two hosts lead, and no epoch had two leaders",
            !breaches.contains(.twoLeaders)
        )
        claim("no slot has two decrees", !breaches.contains(.twoDecrees))
        diagram.states = hostStates
        return Act(title: title, diagram: diagram, claims: claims)
    }
}
