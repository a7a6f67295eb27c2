// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

// The end of a world of the profile `jobs`. Random cuts heal before any progress is demanded. Here
// the path between the leader and its only standby stays broken, and the job fails on the leader.

extension World {
    mutating func playBrokenPath() {
        guard violation == nil, let leader, let standby = standbyForBrokenPath(from: leader) else {
            return
        }
        jobWatch.progress.isWatched = false
        for host in hosts where host.index != leader && host.index != standby {
            order(.drain(name: host.node.name), force: true, on: leader)
        }
        _ = pass(plan.lease)
        guard leads(leader), isJobUp(leader) else { return }
        setPath(between: leader, and: standby, isBroken: true)
        // The job fails before or after the standby is marked as down.
        _ = pass(faultDice.pick(0...plan.settings.downAfter.nanoseconds * 2))
        breakJob(on: leader)
        jobCrossesBrokenPath(to: standby)
    }

    /// Nil unless a failed job would move at once without the cut, and would leave nothing running.
    private func standbyForBrokenPath(from leader: Int) -> Int? {
        let moves: Bool = setup.usesUnits ? setup.moveAfter > .zero : setup.has(.program)
        let hasSecondService: Bool =
            setup.has(.sidecar) || setup.members.contains(JobSetup.promotion)
        let able = ableHosts.map(\.index).filter { abilities(of: $0) == .all }
        guard moves, !hasSecondService, !plan.hasOnlyTolerableFaults, able.contains(leader),
            let quorum = history.newest?.quorum,
            hosts.count(where: { !$0.staysDown && quorum.contains($0.node) }) > quorum.needed
        else { return nil }
        // A standby does not offer to run the job while a check fails, even if it fails everywhere.
        return able.first { $0 != leader && !hosts[$0].machine.isSecondCheckFailing }
    }

    mutating func setPath(between one: Int, and other: Int, isBroken: Bool) {
        let text: String = "THE PATH TO \(hosts[other].node) \(isBroken ? "BREAKS" : "WORKS")"
        trace.record(now, one, .defect, isBroken ? 1 : 0, text)
        cuts[one][other] = isBroken ? 1 : 0
        cuts[other][one] = isBroken ? 1 : 0
    }
}

// A job that keeps failing must reach a host on which it works. These properties let time pass,
// which those in `Checks` may not do.

extension World {
    /// A job that fails on the leader reaches a standby that only the other voters hear.
    mutating func jobCrossesBrokenPath(to standby: Int) {
        let settings: Settings = history.newest?.state.settings ?? plan.settings
        // A crash loop needs a while to add up to five idle seconds, and units must stop and start.
        let limit: Span = settings.downAfter + setup.moveAfter + settings.lease * 6 + .seconds(20)
        let deadline: Moment = now + limit.nanoseconds * 11 / 10
        while now < deadline {
            if violation != nil || (leads(standby) && isJobUp(standby)) { return }
            _ = pass(Self.second / 10)
        }
        violate("jobCrossesBrokenPath", "the job has been down for \(limit); " + activities)
    }
}
