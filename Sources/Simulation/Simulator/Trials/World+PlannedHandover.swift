// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// During random faults, nobody can say which host should take over. So the profile `sick` also
// makes planned hand-overs while all is well.

extension World {
    private enum HandoverCause: CaseIterable { case transfer, drain, stop }

    /// A generous time, because the trial checks who takes over, and not how fast.
    private static let leasesToFinishHandover = 8

    /// Raises the priority of a follower, and makes the leader hand over just after that decree,
    /// while the hosts are still confirming it in any order. Afterwards the job is turned on, the
    /// former leader is undrained, and the priority returns to its default.
    mutating func playPlannedHandover() {
        guard violation == nil, let former = leader, hosts.count > 1 else { return }
        var prng = PRNG(seed: plan.seed, stream: .trial)
        let preferred = prng.pick(from: otherHosts(than: former))
        let formerName = hosts[former].node.name
        // The time in which a job stops is usually enough for all hosts to confirm the decree,
        // which would hide the race. So half of the worlds turn the job off.
        if prng.flipCoin() {
            submit(.settings([.jobs: SettingValue.off]), to: former)
            advance(by: plan.handoverTime)
        }
        submit(.setPriority(MemberEntry.highPriority, of: hosts[preferred].node), to: former)
        // The hand-over begins a moment later, while confirmations may still be under way.
        advance(by: plan.heartbeat / 4)
        switch prng.pick(from: HandoverCause.allCases) {
        case .transfer: submit(.transfer(to: nil), to: former)
        case .drain: submit(.drain(name: formerName), to: former)
        case .stop: stopDaemon(on: former)
        }
        advance(by: plan.lease * Self.leasesToFinishHandover)
        bestHostTakesOver(preferred, from: former)

        submit(.settings([.jobs: SettingValue.on]), to: preferred)
        submit(.undrain(name: formerName), to: preferred)
        submit(.setPriority(MemberEntry.defaultPriority, of: hosts[preferred].node), to: preferred)
        advance(by: plan.handoverTime)
    }

    /// Transfers the leadership away from a host whose job submits a command while it stops.
    mutating func playHandoverOfBusyJob() {
        guard violation == nil, let former = leader else { return }
        submit(.transfer(to: nil))
        advance(by: plan.handoverTime)
        stoppingJobIsServed(on: former)
    }

    /// On a healthy network, a planned hand-over just after a decree goes to the highest priority.
    private func bestHostTakesOver(_ preferred: Int, from former: Int) {
        guard !leads(preferred) else { return }
        violate(
            .bestHostTakesOver,
            "\(hosts[former].node) has not handed over to \(hosts[preferred].node); \(hostSummary)"
        )
    }

    /// A transfer finishes although the job waits for a change of a label while it stops.
    private func stoppingJobIsServed(on former: Int) {
        guard leads(former) else { return }
        violate(.stoppingJobIsServed, "\(hosts[former].node) and its job wait for each other")
    }
}
