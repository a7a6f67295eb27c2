// SPDX-License-Identifier: Apache-2.0

// The wording of the problems that both the daemon and a command can come across.

import ElectTypes

extension Problem {
    package static var otherKeyRemedy: String {
        "copy the cluster's key file to the host that lacks it, and run \(command: "electctl key rotate") there"
    }

    /// A member that was started again but cannot reach anybody still seems to be stopped.
    package static func startRemedy(_ name: String) -> String {
        "start electd on \(name), or run \(command: "electctl doctor") there if it has been started"
    }

    /// The problem of a host that has lost its state, while the cluster still lists its old identity.
    package static func notAdmitted(_ name: String) -> Problem {
        Problem(
            .notAdmitted,
            isFault: true,
            "this host cannot vote or lead, because it has a new identity and the former \(name) "
                + "still has its place",
            remedy:
                "if \(name) was reinstalled, run \(command: "electctl replace \(name) --by \(name)") on "
                + "another member"
        )
    }

    /// A package has started its service on a new host, or removed the link of `systemctl add-wants`.
    package static func secondCopy(of units: [String]) -> Problem {
        let isOne: Bool = units.count == 1
        return Problem(
            .secondCopy,
            isFault: true,
            "\(units.subject("belongs", "belong")) to the leader, but "
                + (isOne
                    ? "is not attached on this host and runs"
                    : "are not attached on this host and run")
                + " here too",
            remedy:
                "stop \(isOne ? "it" : "them") here, then run \(command: "systemctl edit electd-leader.target") and add "
                + "Wants=\(units.joined(separator: " ")) to [Unit], which survives package upgrades"
        )
    }

    /// The problem of an answer whose lease has ended before it could be used.
    package static var expired: Problem {
        Problem(
            .noLeader,
            isFault: true,
            "the lease that this host knows has just expired",
            caveat: "other hosts may still have a leader",
            remedy: "run \(command: "electctl status") there"
        )
    }
}

extension Status {
    package func brokenPath(toVoter name: String) -> Problem {
        var problem: Problem = brokenPath(.voterDown, to: [name])
        problem.host = name
        problem.message += risk
        return problem
    }

    package func brokenPath(toObservers names: [String]) -> Problem {
        brokenPath(.observerCutOff, to: names)
    }

    private func brokenPath(_ kind: Problem.Kind, to names: [String]) -> Problem {
        let path: String = "between \(answer.leader ?? selfName) and \(names.listed)"
        let listener: String = answer.role == .leader ? "another voter" : "this host"
        return Problem(
            kind,
            "the network path \(path) is broken",
            remedy: "check the routes and firewalls \(path); "
                + "\(listener) still hears \(names.listed)"
        )
    }
}
