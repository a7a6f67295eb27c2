// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A daemon stands still, as under SIGSTOP or in a stalled virtual machine. Its clock keeps running,
// and its inputs wait in its inbox.

extension World {
    /// Freezes the daemon for a random time.
    mutating func freezeDaemon(on host: Int) {
        guard let process = hosts[host].process, !process.isFrozen else { return }
        log(.frozen, on: host, "IS FROZEN")
        process.isFrozen = true
        let duration = faultPRNG.pickLogUniform(plan.shortestStall...plan.longestStall)
        schedule(.resumeDaemon(host: host, run: process.run), after: duration)
    }

    /// Lets the daemon finish its interrupted step, and then handle the inputs that have waited.
    mutating func resumeDaemon(on host: Int, run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.isFrozen else {
            return
        }
        log(.resumed, on: host, "CONTINUES")
        let inbox = process.inbox
        process.inbox = []
        process.isFrozen = false
        if let effects = process.pendingEffects.take() { perform(effects, on: host) }
        wake(.daemon, on: host)
        // A real daemon may notice its expired timer before or after the waiting packets.
        var handlesTimerFirst = stepPRNG.flipCoin()
        for input in inbox {
            guard hosts[host].process === process, violation == nil else { return }
            if handlesTimerFirst, let deadline = process.deadline, deadline <= localTime(on: host) {
                step(host, .deadline)
                handlesTimerFirst = false
            }
            deliverOrRequeue(input, to: host)
        }
        if hosts[host].process === process { setReplicaTimer(on: host) }
    }

    /// Delivers an input that has waited. If the previous input has frozen the daemon again, the input
    /// returns to the inbox instead.
    private mutating func deliverOrRequeue(_ input: DaemonProcess.PendingInput, to host: Int) {
        guard let process = hosts[host].process else { return }
        guard !process.isFrozen else { return process.inbox.append(input) }
        switch input {
        case .packet(let packet): receive(packet)
        case .syncResult(let id, let failed): deliverSyncResult(of: id, failed: failed, to: host)
        // `resumeDaemon` checks the deadline itself, and sets the timer again.
        case .timer: break
        }
    }
}
