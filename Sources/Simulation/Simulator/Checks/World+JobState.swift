// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos
import JobHost

// The state of the job that every host publishes must be true, and the job must be complete.

extension World {
    /// Called at each poll while the job is up. A part that has run after the faults must not stay
    /// lost beside a ready host that has it.
    func lostUnitsReturn(on leader: Int) {
        guard setup.has(.differentUnits) else { return }
        if hasAllUnits(leader) { jobWatch.progress.wasComplete = true }
        let isAvailable = ableHosts.contains {
            hasAllUnits($0.index) && $0.process?.job.control.readiness.reasons.isEmpty == true
        }
        let isDue =
            jobWatch.progress.wasComplete && !hasAllUnits(leader) && isAvailable
            && hosts[leader].machine.defect == nil
        let since = jobWatch.progress.incompleteSince ?? now
        jobWatch.progress.incompleteSince = isDue ? since : nil
        if isDue, now - since > 5 * Self.second + plan.lease * 2 {
            violate("lostUnitsReturn", "\(hosts[leader].node) keeps the job without its address")
        }
    }

    /// A job that fails on every leader ends up moving only a few times a minute.
    /// One move in 15 s, unless more hosts than that finish their wait of a minute. A failing service
    /// also moves once in each `MoveAfter=`.
    func fruitlessMovesAreRare(movesInLastMinute moves: UInt64) {
        let ofService = setup.usesUnits ? 60 * Self.second / setup.moveAfter.nanoseconds : 0
        if moves > max(4, hosts.count) + 2 + Int(ofService) {
            violate("fruitlessMovesAreRare", "a failing job has moved \(moves) times in a minute")
        }
    }

    func publishedJob(on host: Int) -> JobState? {
        let clock = local(host)
        return hosts[host].process?.inspect { $0.jobState(at: clock) }
    }

    func violateJobState(of host: Int, although fact: String) {
        let said = publishedJob(on: host).map { "\($0.kind) \($0.unit)" } ?? "nothing"
        violate("jobStateIsTrue", "\(fact), and \(hosts[host].node) says \(said)")
    }

    /// Called when the job has been up for long. A broken leader may not know that, and a leader
    /// without the virtual IP must report it as missing if it has heard of it.
    func allHostsSayThatJobRuns(on leader: Int) {
        let mayMissAddress = !hasAddress(leader) && hosts.indices.contains(where: hasAddress)
        let missesAddress = mayMissAddress && ableHosts.contains { hasAddress($0.index) }
        for host in hosts.indices {
            guard let state = publishedJob(on: host) else { continue }
            let missing = state.reason == JobReason(.missingVirtualIP) ? state.unit : nil
            if state.kind == .running, !missesAddress { continue }
            if missing == JobSetup.address.text, mayMissAddress { continue }
            if state.kind == .unknown, hosts[leader].machine.defect != nil { continue }
            let fact = missesAddress ? "the job runs without its virtual IP" : "the job runs"
            violateJobState(of: host, although: fact)
        }
    }

    /// Each host that could take over knows the last run of a persistent timer.
    /// The next leader would repeat a run that it does not know.
    func votersKnowTimerRuns(of leader: Int) {
        guard let run = hosts[leader].machine.timerRuns.first else { return }
        for host in ableHosts where host.process?.isStarted == true {
            if host.machine.timerRuns.contains(where: { $0.time >= run.time }) { continue }
            violate("votersKnowTimerRuns", "\(host.node) has missed the last run of the timer")
        }
    }

    /// Called at each poll after the faults. A follower believes a silent leader until its lease ends.
    func noHostClaimsDeadJob() {
        guard let leader, hosts[leader].process?.isStarted == true,
            hosts[leader].process?.inspect({ $0.proposers.isEmpty }) == false,
            hasService(leader) || !hasJob(leader),
            setup.usesUnits ? !isJobUp(leader) : !runsJob(leader)
        else { return jobWatch.progress.wrongSince = [:] }
        let notice: Span =
            switch hosts[leader].machine.defect {
            case .silentSystemd: JobTimeout.systemd
            case .noSwitch, .fullRun: JobTimeout.switchReport
            default: .zero
            }
        let limit = (notice + plan.settings.heartbeat).nanoseconds * 11 / 10 + Self.second
        for host in hosts.indices {
            let since = jobWatch.progress.wrongSince[host] ?? now
            let isWrong = publishedJob(on: host)?.kind == .running
            jobWatch.progress.wrongSince[host] = isWrong ? since : nil
            if isWrong, now - since > limit { violateJobState(of: host, although: "no job runs") }
        }
    }

    /// Called when a hand-over is aborted. The hosts must have named a mount that has held it up.
    func busyMountIsNamed(_ leader: Int) {
        let machine = hosts[leader].machine
        guard machine.defect == .busyMount, !injectsFaults,
            ending.faultsEndedAt < jobWatch.announcedAt,
            now - jobWatch.announcedAt > Self.second * 3,
            setup.set.leader.units.filter({ !machine[$0].hasEnded }) == [JobSetup.mount]
        else { return }
        for host in hosts.indices {
            guard let state = publishedJob(on: host), state.reason.cause != .cannotEnd,
                !isReported(.busyMount, by: state)
            else { continue }
            violateJobState(of: host, although: Excuse.busyMount.rawValue)
        }
    }
}
