// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// Every host publishes the state of the job, and that state must be true. All checks in this file
// report the property `jobStateIsTrue`.

extension World {
    /// How long a change of the job may take to reach the leader's replica.
    private static let reportingDelay = TimeSpan.seconds(1)
    /// After a hand-over has waited for this long, all hosts must know what it waits for.
    private static let timeToReportObstacle = TimeSpan.seconds(3)

    /// The state of the job as the host reports it; nil if its daemon is down, or knows no leader.
    func publishedJobState(on host: Int) -> JobState? {
        let time = localTime(on: host)
        return hosts[host].process?.inspect { $0.jobState(at: time) }
    }

    /// Reports that the state which the host publishes contradicts a fact.
    func violateJobState(of host: Int, although fact: String) {
        let report = publishedJobState(on: host).map { "\($0.kind) \($0.unit)" } ?? "nothing"
        violate(.jobStateIsTrue, "\(fact), and \(hosts[host].node) says \(report)")
    }

    /// Once the job has been up for a while, all hosts say that it runs.
    ///
    /// A leader with a defect may not know that. A leader without the virtual IP must report it as
    /// missing if a working host has it, and may do so if only a broken host has it.
    func checkAllHostsReportJob(runningOn leader: Int) {
        let mayReportMissingIP =
            !hasVirtualIP(leader) && hosts.indices.contains(where: hasVirtualIP)
        let mustReportMissingIP =
            mayReportMissingIP && healthyCandidates.contains { hasVirtualIP($0.index) }
        for host in hosts.indices {
            guard let state = publishedJobState(on: host) else { continue }
            let reportsMissingIP =
                state.reason == JobReason(.missingVirtualIP)
                && state.unit == JobSetup.virtualIP.text
            if state.kind == .running, !mustReportMissingIP { continue }
            if reportsMissingIP, mayReportMissingIP { continue }
            if state.kind == .unknown, hosts[leader].jobRuntime.defect != nil { continue }
            let fact = mustReportMissingIP ? "the job runs without its virtual IP" : "the job runs"
            violateJobState(of: host, although: fact)
        }
    }

    /// While the job is down on an active leader, no host says for long that it runs. Must be
    /// called at each poll after the faults.
    func checkNoHostClaimsDeadJob() {
        guard let leader, isJobDown(onActiveLeader: leader) else {
            jobHistory.falseReportSince = [:]
            return
        }
        let timeToNotice: TimeSpan =
            switch hosts[leader].jobRuntime.defect {
            case .silentSystemd: JobTimeout.systemd
            case .noSwitch, .fullRun: JobTimeout.switchReport
            default: .zero
            }
        let timeout = (timeToNotice + plan.heartbeat).onSlowestClock + Self.reportingDelay
        for host in hosts.indices {
            guard publishedJobState(on: host)?.kind == .running else {
                jobHistory.falseReportSince[host] = nil
                continue
            }
            let since = jobHistory.falseReportSince[host] ?? now
            jobHistory.falseReportSince[host] = since
            if now - since > timeout { violateJobState(of: host, although: "no job runs") }
        }
    }

    /// Whether the job is down on a leader that can be expected to report so.
    ///
    /// The leader must be sending heartbeats, because followers believe its last report until its
    /// lease ends. A leader that has only the virtual IP or the mount is exempt, as it may regard
    /// them as the job.
    private func isJobDown(onActiveLeader leader: Int) -> Bool {
        guard let process = hosts[leader].process, process.isStarted,
            !process.inspect({ $0.proposers.isEmpty }), hasService(leader) || !hasJob(leader)
        else { return false }
        return jobSetup.usesUnits ? !isJobUp(leader) : !runsJob(leader)
    }

    /// When a busy mount makes a leader abort its hand-over, all hosts have named that mount, or
    /// report a unit that cannot be ended. This is checked only after the faults.
    func checkBusyMountIsReported(of leader: Int) {
        let runtime = hosts[leader].jobRuntime
        let requestedAt = jobHistory.stopRequestChangedAt
        guard runtime.defect == .busyMount, !injectsFaults else { return }
        let wasRequestedAfterFaults = timeline.faultsEndedAt < requestedAt
        guard wasRequestedAfterFaults, now - requestedAt > Self.timeToReportObstacle else { return }
        let remainingUnits = jobSetup.units.leader.units.filter { !runtime.systemd[$0].hasEnded }
        guard remainingUnits == [JobSetup.mount] else { return }
        for host in hosts.indices {
            guard let state = publishedJobState(on: host), state.reason.cause != .cannotEnd,
                !isReported(.busyMount, by: state)
            else { continue }
            violateJobState(of: host, although: Excuse.busyMount.rawValue)
        }
    }

    /// Returns a running host that does not yet say why the job stays down.
    func firstHost(notReporting excuse: Excuse) -> Int? {
        hosts.indices.first { host in
            hosts[host].process != nil && !hosts[host].staysDown
                && !isReported(excuse, by: publishedJobState(on: host))
        }
    }

    /// Whether a published state tells an operator of this excuse. A host that knows no leader
    /// publishes no state, which is how it reports `noLeader`.
    private func isReported(_ excuse: Excuse, by state: JobState?) -> Bool {
        guard let state else { return excuse == .noLeader }
        let blamesSwitch =
            state.kind == .unknown && state.unit == Instance.default.unit(.electdSwitch)
        let namesService = state.unit == JobSetup.service.text
        switch excuse {
        case .noLeader: return false
        case .noHealthyCandidate: return reportsNoHealthyCandidate(state)
        case .notInstalled: return state.kind == .absent
        case .busyMount: return state.kind == .stopping && state.unit == JobSetup.mount.text
        case .noDemotion: return blamesSwitch
        case .strictDemotion:
            return state.unit == JobSetup.promotion.text && state.reason.cause == .cannotEnd
        case .cleanExit: return state.kind == .stopped && namesService
        case .missedStop: return state.kind == .stopped
        case .noMove: return blamesSwitch || (state.kind == .failed && namesService)
        }
    }

    private func reportsNoHealthyCandidate(_ state: JobState) -> Bool {
        if state.kind == .none {
            return jobSetup.usesUnits && !hosts.contains { !$0.staysDown && hasJob($0.index) }
        }
        // The virtual IP counts as the job until a host with the service has been heard.
        if let leader, hasJob(leader), !hasService(leader) { return true }
        return state.kind != .running && state.kind != .starting
    }
}
