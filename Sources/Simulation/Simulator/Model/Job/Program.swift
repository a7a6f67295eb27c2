// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    mutating func runProgram(_ host: Int) {
        let machine = hosts[host].machine
        let clock = local(host)
        for news in readHold(host) {
            if news.state == .held, machine.tenure == nil {
                machine.tenure = Tenure(epoch: news.epoch, grace: nil)
            }
            if news.state == .letGo { machine.tenure?.letGoBy = news.letGoBy }
            if news.state == .lost, news.epoch == machine.tenure?.epoch {
                machine.tenure?.lose(at: clock)
            }
        }
        let lease = leaseOnPage(host)
        machine.tenure?.recordLease(
            leaderEpoch: lease?.epoch,
            writtenAt: machine.writtenAt,
            validUntil: hosts[host].page.validUntil,
            at: clock
        )
        switch machine.tenure?.decide(at: clock) {
        case nil: break
        case .run(let until):
            if !machine.isCommandRunning {
                guard machine.block == nil else { return endProgram(host) }
                jobsStayOff(host)
                machine.isCommandRunning = true
                jobStarts(host)
                machine.crashAt = .never
            }
            planCrash(of: machine, at: clock)
            guard clock < machine.crashAt else { return end(.program, on: host, for: Self.second) }
            holdAddress(on: host)
            rest(.program, on: host, until: min(until, machine.crashAt))
        case .end(let killAt):
            if machine.isCommandRunning, machine.exitAt == nil {
                jobIsAskedToEnd(host)
                // With the faults of jobs, a command may ignore SIGTERM.
                let ignores = plan.has(.unit) && jobDice.one(in: 2)
                machine.exitAt = ignores ? .never : clock + plan.settings.lease / 6
                if plan.stopsWithCommand { sendLastRequest(on: host) }
            }
            if awaitsLastRequest(on: host) {
                machine.exitAt = clock + plan.settings.lease / 6
            }
            planCrash(of: machine, at: clock)
            let end = min(killAt, machine.exitAt ?? clock, machine.crashAt)
            if clock < end { return rest(.program, on: host, until: end) }
            endProgram(host)
        }
    }

    /// The stopping command changes a label, as it would to release a lock.
    private mutating func sendLastRequest(on host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused else {
            return
        }
        let label = Label(key: "stops", value: "\(startedJobs.count)")
        let change = MemberChange(labels: [label], labelKeys: [label.key])
        let ask = Ask(
            id: RequestID(jobDice.next()),
            command: .set(name: hosts[host].node.name, change)
        )
        hosts[host].machine.lastRequest = (ask.id, process.run)
        give(.command(ask), to: host)
    }

    private func awaitsLastRequest(on host: Int) -> Bool {
        guard let (id, run) = hosts[host].machine.lastRequest else { return false }
        return hosts[host].process?.run == run && commands[id]?.result == nil
    }

    /// The command of a bad release soon exits, even if it ignores SIGTERM. Otherwise the first move
    /// could come so late that `fruitlessMovesAreRare` would count back-offs that are still growing.
    private func planCrash(of machine: Machine, at clock: Instant) {
        guard machine.defect == .failingService else { return }
        machine.crashAt = min(machine.crashAt, clock + .milliseconds(50))
    }

    /// Its service manager starts it again.
    mutating func endProgram(_ host: Int) {
        let machine = hosts[host].machine
        machine.tenure = nil
        machine.isCommandRunning = false
        machine.exitAt = nil
        releaseAddress(on: host)
        letGo(host)
        schedule(.program, on: host, at: now + plan.lease / 10)
    }
}
