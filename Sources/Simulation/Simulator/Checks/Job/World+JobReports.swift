// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement

extension World {
    /// Whether a host that publishes this state reports the reason.
    func isReported(_ excuse: Excuse, by state: JobState?) -> Bool {
        guard let state else { return excuse == .noLeader }
        let isUnknown = state.kind == .unknown && state.unit == Instance.default.unit(.electdSwitch)
        switch excuse {
        case .noLeader: return false
        case .noAbleHost where state.kind == .none:
            return setup.usesUnits && !hosts.contains { !$0.staysDown && hasJob($0.index) }
        // The address counts as the job until a host with the service has been heard.
        case .noAbleHost where leader.map { hasJob($0) && !hasService($0) } == true: return true
        case .noAbleHost: return state.kind != .running && state.kind != .starting
        case .notInstalled: return state.kind == .absent
        case .busyMount: return state.kind == .stopping && state.unit == JobSetup.mount.text
        case .noDemotion: return isUnknown
        case .strictDemotion:
            return state.unit == JobSetup.promotion.text && state.reason.cause == .cannotEnd
        case .cleanExit: return state.kind == .stopped && state.unit == JobSetup.service.text
        case .missedStop: return state.kind == .stopped
        case .noMove:
            return isUnknown || (state.kind == .failed && state.unit == JobSetup.service.text)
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

    /// Ends the world when all hosts report why the job is down.
    mutating func awaitReports(of excuse: Excuse, isLate: Bool) {
        let silent = hosts.indices.first {
            hosts[$0].process != nil && !hosts[$0].staysDown
                && !isReported(excuse, by: publishedJob(on: $0))
        }
        guard let silent else { return isOver = true }
        if isLate { violateJobState(of: silent, although: excuse.rawValue) }
    }
}
