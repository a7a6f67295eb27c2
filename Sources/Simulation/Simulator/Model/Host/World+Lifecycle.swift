// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    mutating func boot(_ host: Int) {
        guard hosts[host].process == nil, !hosts[host].isRetired, !hosts[host].staysDown else {
            return
        }
        let run = faultDice.next()
        hosts[host].process = Process(run: run, seed: faultDice.next(), hosts: plan.hosts)
        trace.record(now, host, .start, run, "process begins")
        readRecord(host)
    }

    /// Both copies of the record are written, so the replica starts.
    mutating func ready(_ host: Int) {
        guard let process = hosts[host].process, let record = process.record else { return }
        process.isStarted = true
        hosts[host].hasDamagedCopy = false
        hosts[host].hasFailed = false
        process.stored = record.id
        hosts[host].stored = record.id
        let run = process.run
        let page = hosts[host].page
        var inherited: Instant?
        if page.standing == .leader, page.boot == hosts[host].boot, let decided = record.decided,
            page.decree == decided, page.validUntil > local(host)
        {
            inherited = page.validUntil
        } else {
            hosts[host].page = Page(boot: hosts[host].boot)
        }
        process.told = Snapshot(hosts[host].page)
        process.inherited = inherited
        if plan.isSealed { openSessions(host) }
        var recovered = Recovered(
            record: record,
            member: hosts[host].member,
            clusterName: "world",
            settings: plan.settings,
            run: run,
            inherited: inherited
        )
        recovered.own.versions = hosts[host].versions
        recovered.own.limits = plan.limits
        if hosts[host].outlived.cluster == record.cluster {
            recovered.outlived = hosts[host].outlived.survivors
        }
        recovered.hasAskedToLeave = hosts[host].leaving == record.node
        if hosts[host].jobMemory.boot == hosts[host].boot {
            recovered.savedPolicy = hosts[host].jobMemory.text
        }
        recovered.own.abilities = abilities(of: host)
        if hosts[host].countsByDrift {
            recovered.own.clocks = ClockBound(ppm: Int64(plan.settings.driftPPM))
        }
        beginJobs(host, process, from: record)
        step(host, .started(recovered))
        if plan.isSealed { return reach(host) }
        for other in hosts.indices where other != host { beginHandshake(host, other) }
    }

    /// The kernel keeps unsynced writes unless the power fails.
    mutating func crash(_ host: Int, power: Bool) {
        if hosts[host].process != nil {
            trace.record(now, host, .crash, power ? 1 : 0, power ? "POWER LOST" : "KILLED")
            if power { countPowerLoss(host) }
            // The profile `canary` forgets what was promised and accepted.
            if plan.isForgetful, var record = hosts[host].record {
                record.promised = .zero
                record.accepted = nil
                hosts[host].drive.fill(record)
                diskChanged(host)
            }
            hosts[host].endProcess()
            disconnect(host)
        }
        if power { losePower(host) }
    }

    /// The page was in memory, and the clock starts again.
    mutating func losePower(_ host: Int) {
        hosts[host].boot += 1
        diskDice = diskLanes.next(host)
        hosts[host].drive.losePower(tears: plan.has(.tornWrite), &diskDice)
        diskChanged(host)
        hosts[host].page = Page(boot: hosts[host].boot)
        hosts[host].machine = Machine()
        startClock(of: host)
    }

    mutating func exit(_ host: Int) {
        trace.record(now, host, .exit, 0, "process ends")
        hosts[host].endProcess()
        hosts[host].page = Page(boot: hosts[host].boot)
        disconnect(host)
    }
}
