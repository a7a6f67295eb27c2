// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The commands of a script that act on a host: on its daemon, its disk and its job.

extension Stage {
    func play(_ verb: HostVerb, on host: Host, _ words: inout ScriptWords) throws(ScriptError) {
        switch verb {
        case .ask: try submitRequest(&words, to: host)
        case .giveUp:
            for earlierCount in 0..<requestCount {
                step(host, .asked(.abandon(RequestID(earlierCount + 1))))
            }
        case .restartWithGrace:
            host.isRestarting = true
            step(host, .asked(.restart(grace: try words.nextSpan())))
        case .setDiskState:
            host.diskState = try words.next("good, slow or failing")
            // A sync that has hung until now takes its usual time from here on.
            if host.diskState != .slow { host.pendingWrite?.syncsAt = now + syncTime }
        case .install:
            let names = words.rest()
            host.hasJob = !names.isEmpty
            host.units = names.map { Inventory.Item($0) }
            log("\(host.label) has the units [\(names.joined(separator: " "))]")
            reportUnits(of: host)
        case .located:
            let peer = try nextHost(&words)
            step(host, .located(peer.member.id, address: words.nextIfPresent()))
        case .unreachable: step(host, .unreachable(try nextHost(&words).member.id))
        }
    }

    func play(_ verb: EachHostVerb, on host: Host) {
        switch verb {
        case .start, .restart: start(host)
        case .crash: crash(host)
        case .pause: host.isPaused = true
        case .resume: resume(host)
        case .stop: step(host, .asked(.stop))
        case .reconnect: connectToAll(host)
        case .outdated: host.isOutdated = true

        case .wipe: wipe(host)
        case .image: host.image = host.record
        case .rollback: host.record = host.image ?? host.record

        case .held, .letGo: setHeld(verb == .held, on: host)
        case .units, .noUnits: setHasUnits(verb == .units, on: host)
        case .ready:
            log("\(host.label) is ready")
            updateJob(host) { $0.unreadyReason = nil }
        case .unready:
            log("\(host.label) is not ready")
            updateJob(host) { $0.unreadyReason = .other("") }
        case .idle:
            log("\(host.label) runs nothing")
            updateJob(host) { $0.isIdle = true }
        case .abortHandover:
            log("\(host.label)'s programs do not end in time")
            step(host, .asked(.abortHandover("job.service did not stop in time")))

        case .members: logMembers(of: host)
        case .status: logStatus(of: host)
        case .record: logRecord(of: host)
        }
    }

    private func setHeld(_ isHeld: Bool, on host: Host) {
        host.isHeld = isHeld
        host.programsRunUntil = .zero
        log("\(host.label)'s programs " + (isHeld ? "hold its leadership" : "have ended"))
        updateJob(host) { $0.isHeld = isHeld }
    }

    private func setHasUnits(_ hasUnits: Bool, on host: Host) {
        host.hasJob = hasUnits
        log("\(host.label) has " + (hasUnits ? "units" : "no units"))
        updateJob(host) { $0.hasJob = hasUnits }
    }
}
