// SPDX-License-Identifier: Apache-2.0

// Hosts that lack the job, and the state of the job that every host publishes.

import Election
import Jobs
import Paxos

/// The hosts that have the job. In a third of the worlds with units, some lack it.
struct Installation {
    let isUneven: Bool
    fileprivate var lacking: Set<Int> = []
    fileprivate var changedAt: [Int: Moment] = [:]
    fileprivate var epoch: (number: UInt64, since: Moment) = (0, 0)
    /// Whether an operator has named the leader of that epoch, or it has continued an earlier lease.
    fileprivate var isSettled = false

    init(_ plan: Plan) {
        var dice = Dice(seed: plan.seed, 21)
        isUneven = plan.profile == .jobs && !plan.has(.ripple) && dice.one(in: 3)
        if isUneven { lacking = Set((0..<plan.hosts).filter { _ in dice.one(in: 3) }) }
    }
}

extension World {
    func hasJob(_ host: Int) -> Bool { setup.hasUnits && !installation.lacking.contains(host) }

    /// Installs or removes the job while the companion does not act for a leader.
    mutating func toggleInstallation(on host: Int) {
        let machine = hosts[host].machine
        guard machine.files.listed == nil, machine.companionRest.isEmpty else { return }
        installation.lacking.formSymmetricDifference([host])
        trace.note(now, host, 49, 0, hasJob(host) ? "the job is installed" : "the job is removed")
        installation.changedAt[host] = now
        wakeParts(of: host)
    }

    mutating func writeUnitReport(_ host: Int) {
        let machine = hosts[host].machine
        guard machine.seen.isCurrent, machine.fullUntil <= now else { return }
        let report = UnitReport(
            machine.seen.targetLine + machine.seen.states + machine.failures.lines
        )
        if report != machine.unitReport { schedule(.daemon, on: host) }
        machine.unitReport = report
    }

    /// The shell of `JobState`. Returns whether the replica has taken a step.
    mutating func passJobState(_ host: Int, _ process: Process) -> Bool {
        guard plan.profile == .jobs else { return false }
        noteEpoch(host, process)
        var facts = JobFacts()
        facts.hasJob = hasJob(host)
        if process.hasJob != facts.hasJob {
            process.hasJob = facts.hasJob
            step(host, .asked(.units(facts.hasJob)))
            return true
        }
        facts.epoch = leads(host) ? hosts[host].page.decree?.epoch : nil
        facts.jobExists = process.inspect { $0.jobExists }
        facts.report = hosts[host].machine.unitReport
        facts.hasHolder = !setup.hasUnits && !process.jobs.holders.isEmpty
        facts.isOff = !process.runsJobs
        facts.take(process.jobs, handsOver: process.handsOver)
        let state = JobState(facts, at: local(host))
        guard state != process.jobState else { return false }
        process.jobState = state
        trace.note(now, host, 48, 0, "job: \(state.kind) \(state.unit) \(state.reason)")
        step(host, .asked(.job(state)))
        return true
    }

    private mutating func noteEpoch(_ host: Int, _ process: Process) {
        guard let state = history.newest?.state else { return }
        if state.epoch != installation.epoch.number {
            installation.epoch = (state.epoch, now)
            installation.isSettled =
                state.cause == .transfer && !state.askedBy.isEmpty && state.reason == nil
        }
        if state.leader == hosts[host].node, local(host) < process.inherited ?? .zero {
            installation.isSettled = true
        }
    }

    /// The exception to "at least once": the job was installed on the other hosts, or removed from
    /// the leader, during its epoch. It must be reported instead.
    func mayLeadWithoutJob(_ leader: Int, among able: [Host]) -> Bool {
        func hasChanged(_ host: Int) -> Bool {
            installation.changedAt[host] ?? -1 >= installation.epoch.since
        }
        let isExcused =
            installation.isSettled || hasChanged(leader)
            || able.allSatisfy { hasChanged($0.index) }
        return isExcused && publishedJob(on: leader) == .absent
    }

    private func publishedJob(on host: Int) -> JobState.Kind? {
        let clock = local(host)
        return hosts[host].process?.inspect { $0.jobState(at: clock)?.kind }
    }

    /// Called when the job has been up, or down, for long.
    mutating func jobStateIsTrue(isUp: Bool) {
        for host in hosts.indices {
            guard let kind = publishedJob(on: host), (kind == .running) != isUp else { continue }
            if kind == .unknown, let leader, hosts[leader].machine.defect != nil { continue }
            violate(
                "jobStateIsTrue",
                "the job is \(isUp ? "up" : "down"), and \(hosts[host].node) says \(kind)"
            )
        }
    }
}
