// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// The daemon has ended.
    mutating func disconnect(_ host: Int) {
        let machine = hosts[host].machine
        machine.isConnected = false
        machine.news = []
        machine.seen.hold = .none
        machine.isAddressHeld = false
        for part in [setup.holder, .guardian] { schedule(part, on: host) }
    }

    /// Calls Hold unless a call is open. Returns the replies that have arrived.
    mutating func readHold(_ host: Int) -> [HoldUpdate] {
        let machine = hosts[host].machine
        let news = machine.news
        machine.news = []
        if !machine.isConnected || news.last?.state == .lost, let process = hosts[host].process,
            process.isStarted
        {
            machine.isConnected = true
            process.job.control.hold(Self.holdConnection)
            if setup.has(.program) { reportReady(JobSetup.program, on: host, Self.holdConnection) }
            schedule(.daemon, on: host)
        }
        return news
    }

    mutating func letGo(_ host: Int) {
        hosts[host].machine.isConnected = false
        hosts[host].machine.news = []
        hosts[host].process?.job.control.close(Self.holdConnection)
        schedule(.daemon, on: host)
    }

    mutating func runChecker(_ host: Int) {
        let machine = hosts[host].machine
        let clock = local(host)
        for check in setup.ready.checks {
            let fails =
                check == JobSetup.check ? machine.isCheckFailing : machine.isSecondCheckFailing
            let failure = fails ? "it fails" : nil
            hosts[host].process?.job.control.readiness
                .record(check.name, failure: failure, for: setup.ready.validity, from: 0, at: clock)
        }
        schedule(.daemon, on: host)
        schedule(.checker, on: host, by: clock + setup.ready.interval)
    }

    mutating func reportReady(
        _ program: ReadySettings.Condition,
        on host: Int,
        _ connection: UInt64
    ) {
        let clock = local(host)
        hosts[host].process?.job.control.readiness
            .record(program.name, failure: nil, from: connection, at: clock)
        schedule(.daemon, on: host)
    }
}
