// SPDX-License-Identifier: Apache-2.0

// The rules that find the problems of the cluster. Those of the job are in `Status+JobProblems.swift`,
// and the reasons for a missing leader, which need the replica's view, in `NoLeader`.

import Control
import ElectTypes

extension Status {
    /// All problems, with the most urgent first.
    ///
    /// - Parameter noLeader: why there is no leader, which the fields of the status do not tell.
    func problems(noLeader: Problem?, job facts: StatusFacts.Job, at now: Instant) -> [Problem] {
        // Without a leader, everything else that this host knows may be outdated.
        guard answer.role(at: UInt64(now)) != .unsure else {
            let known = [noLeader ?? .expired, split, ownStateUnwritable(risk: "")]
            return known.compactMap(\.self) + abandonedLocks
        }
        let service = [notAdmitted, split, secondCopy(facts), jobProblem(at: now)]
        let failover = [
            runtimeUnwritable, countsAsDown, pause(at: now), notReady, suspect,
            jobNotInstalled(at: now), programNotRunning(at: now), noFailover,
        ]
        let groups: [[Problem]] = [
            service.compactMap(\.self),
            unattachedNames, downVoters, unwritableStates,
            failover.compactMap(\.self), abandonedLocks,
            nameConflicts.map(\.problem),
            missingUnitProblems, interruptions, newApplicants, cutOffObservers, delayedMoves,
        ]
        return Array(groups.joined())
    }

    private var notAdmitted: Problem? { awaitsReadmission ? .notAdmitted(selfName) : nil }

    private var split: Problem? {
        guard !inOtherCluster.isEmpty else { return nil }
        return Problem(
            .split,
            isFault: true,
            "\(inOtherCluster.subject("is", "are")) in another cluster, as after a recovery",
            caveat: "both clusters may have a leader (split brain)",
            remedy:
                "wait a few seconds, because old members without a leader give way by themselves; "
                + "if this lasts, decide which side has the current data, and follow 'Old members "
                + "return after a recovery' in electd-troubleshooting(7)"
        )
    }

    /// A problem for each voter that does not answer. One that is returning needs no repair.
    private var downVoters: [Problem] {
        var waiting = waitingObservers
        let explained = inOtherCluster + [selfName]
        let down = members.filter {
            $0.role != .observer && !$0.condition.answers && !explained.contains($0.name)
        }
        return down.map { voter in
            let name = voter.name
            if applicants.contains(name) || withoutState.contains(name) {
                let message = "\(name) is down, and another host asks for its name\(risk)"
                let remedy: String =
                    Problem.notAdmitted(name).remedy
                    + "; otherwise stop the other host, and start \(name) with its disk"
                return Problem(.voterDown, of: name, isFault: true, message, remedy: remedy)
            }
            if withOtherKey.contains(name) {
                let message = "\(name) has another cluster key and cannot vote\(risk)"
                return Problem(.voterDown, of: name, message, remedy: Problem.otherKeyRemedy)
            }
            if cutOff.contains(name) { return brokenPath(toVoter: name) }
            let index = waiting.firstIndex { $0.waitsFor == voter.role }
            let replacement =
                index.map {
                    "\(command: "electctl replace \(name) --by \(waiting.remove(at: $0).name)")"
                }
                ?? "\(command: "electctl join") on a new host"
            if stopped.contains(name) {
                let remedy = "\(Problem.startRemedy(name)); if it is lost, run \(replacement)"
                return Problem(
                    .voterDown,
                    of: name,
                    "electd was stopped on \(name)\(risk)",
                    remedy: remedy
                )
            }
            return Problem(
                .voterDown,
                of: name,
                "\(name) is down or cut off\(risk)",
                remedy: "start \(name) or repair its network; if it is lost, run \(replacement)"
            )
        }
    }

    private var unwritableStates: [Problem] {
        func risk(of name: String) -> String {
            members.contains { $0.name == name && $0.role != .observer } ? self.risk : ""
        }
        let own: Problem? = ownStateUnwritable(risk: risk(of: selfName))
        let others: [Problem] = unwritable.filter { $0 != selfName }.map { name in
            Problem(
                .stateUnwritable,
                of: name,
                isFault: true,
                "\(name) cannot store its state\(risk(of: name))",
                remedy: "\(command: "electctl status") on \(name) says why, and what to do"
            )
        }
        return [own].compactMap(\.self) + others
    }

    private func ownStateUnwritable(risk: String) -> Problem? {
        guard let stateError else { return nil }
        return Problem(
            .stateUnwritable,
            of: selfName,
            isFault: true,
            "\(selfName) cannot store its state (\(stateError))\(risk)",
            remedy: "before you restart electd on any host, follow the steps under 'A disk is full "
                + "or fails' in electd-troubleshooting(7)"
        )
    }

    private var cutOffObservers: [Problem] {
        let names = members.filter { $0.role == .observer && cutOff.contains($0.name) }.map(\.name)
        return names.isEmpty ? [] : [brokenPath(toObservers: names)]
    }

    private var countsAsDown: Problem? {
        guard ownEntryIfDown != nil, answer.role == .follower, let leader = answer.leader else {
            return nil
        }
        // The status does not say whether the leader hears this host, so name both causes.
        return Problem(
            .countsAsDown,
            "this host counts as down",
            remedy: "if this lasts, check that packets from \(selfName) reach the leader "
                + "\(leader); after repeated outages, a host stays down for up to 32 times "
                + "down-after"
        )
    }

    private var runtimeUnwritable: Problem? {
        guard let runtimeError else { return nil }
        return Problem(
            .runtimeUnwritable,
            isFault: true,
            "\(selfName) cannot write to \(runtimeError)",
            remedy: "free some space in that file system, or repair its mount; until then, "
                + "\(selfName) may be unable to start leader units"
        )
    }

    private func pause(at now: Instant) -> Problem? {
        guard pausedUntil > UInt64(now) else { return nil }
        return Problem(
            .paused,
            "failover is paused",
            remedy: "\(command: "electctl resume") ends the pause early"
        )
    }

    private var notReady: Problem? {
        let names = members.filter { $0.mayLead && unready.contains($0.name) }.map(\.name)
        guard !names.isEmpty else { return nil }
        let others = names.filter { $0 != selfName }
        let place = others.isEmpty || others == names ? "there" : "on \(others.listed)"
        return Problem(
            .notReady,
            "\(names.subject("is", "are")) not ready to lead",
            remedy: "\(command: "electctl status") \(place) says why"
        )
    }

    private var suspect: Problem? {
        guard isSuspect else { return nil }
        let outlook =
            answer.role == .leader
            ? "it hands over after the next miss, if failover is not paused and a healthy host is ready"
            : "for ten minutes, hand-overs prefer the other hosts"
        return Problem(
            .suspect,
            "\(selfName) has repeatedly renewed its lease too late",
            remedy: "find out why \(selfName) or its network stalls; \(outlook)"
        )
    }

    private var noFailover: Problem? {
        // After a split, adding hosts is wrong until the operator has chosen which cluster to keep.
        guard inOtherCluster.isEmpty else { return nil }
        // The steps that bring the job back come first, and may add the missing voters too.
        guard witnessWithoutJob == nil else { return nil }
        if quorum.voters == 1, let remedy = recoveredWitnessRemedy {
            let message = "the cluster cannot fail over: its only voter is a recovered witness"
            return Problem(.noFailover, message, remedy: remedy)
        }
        if quorum.voters < 3 {
            let waiting = waitingObservers.map(\.name)
            return Problem(
                .noFailover,
                "the cluster cannot fail over: it has \(quorum.voters == 1 ? "1 voter" : "2 voters")",
                remedy:
                    quorum.voters + waiting.count >= 3
                    ? promotionRemedy(for: waiting)
                    : "run \(command: "electctl token") here, and \(command: "electctl join") on more hosts, until there are 3"
            )
        }
        guard members.count(where: \.mayLead) < 2 else { return nil }
        return Problem(
            .noFailover,
            "the cluster cannot fail over: only one host may lead",
            remedy: "let another voter lead, with \(command: "electctl undrain NAME") or "
                + "\(command: "electctl set NAME priority=100")"
        )
    }

    /// What gives these observers their votes. If the settings allow that, the leader is waiting until
    /// they have answered enough heartbeats in a row, which packet loss can prevent.
    private func promotionRemedy(for waiting: [String]) -> String {
        let goal = "so that \(waiting.subject("gets", "get")) a vote"
        if settings?.autoPromote == false {
            return "run \(command: "electctl set auto-promote=yes"), \(goal)"
        }
        if let most = settings?.maxVoters, most < 3 {
            return "run \(command: "electctl set max-voters=3"), \(goal)"
        }
        return
            "wait until \(waiting.subject("has", "have")) a vote; if this lasts, run "
            + "\(command: "electctl doctor")"
    }

    private var abandonedLocks: [Problem] {
        locks.filter { $0.isHolderGone == true }.map {
            Problem(
                .lockHolderGone,
                isFault: true,
                "the lock \($0.name) is still held although its holder is gone",
                remedy: $0.remedy
            )
        }
    }

    /// The applicants that `downVoters` does not cover.
    private var newApplicants: [Problem] {
        applicants.compactMap { name in
            let former = members.first { $0.name == name }
            guard former == nil || former?.role == .observer else { return nil }
            let remedy =
                former == nil
                ? "run \(command: "electctl add \(name)") to admit it"
                : Problem.notAdmitted(name).remedy
            return Problem(.applicant, "\(name) asks to join", remedy: remedy)
        }
    }
}

extension NameConflict {
    fileprivate var problem: Problem {
        var remedy: String = "stop electd on that host, or let it join under another name"
        if let replacesAfter {
            let wait: String = TimeSpan.milliseconds(replacesAfter).roundedText
            remedy += "; otherwise it will replace \(name) "
            remedy +=
                replacesAfter == 0
                ? "as soon as \(name) is down" : "once \(name) has been down for \(wait)"
        }
        let host: String = address.map { "the host at \($0)" } ?? "another host"
        let message: String = "\(host) asks to join as \(name), although that member is running"
        return Problem(.nameConflict, message, remedy: remedy)
    }
}
