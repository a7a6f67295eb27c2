// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension Stage {
    /// The commands for each of the hosts that are named, or for all.
    func play(_ verb: String, _ host: Host) throws {
        switch verb {
        case "start", "restart": start(host)
        case "crash": crash(host)
        case "pause": host.isPaused = true
        case "resume": resume(host)
        case "stop": step(host, .asked(.stop))
        case "held", "letgo":
            host.isHeld = verb == "held"
            host.jobUntil = .zero
            annotate(
                "\(host.label)'s programs " + (host.isHeld ? "hold its leadership" : "have ended")
            )
            updateJob(host) { $0.isHeld = verb == "held" }
        case "ready", "unready":
            annotate("\(host.label) is " + (verb == "ready" ? "ready" : "not ready"))
            updateJob(host) { $0.unreadyReason = verb == "ready" ? nil : .other("") }
        case "idle":
            annotate("\(host.label) runs nothing")
            updateJob(host) { $0.isIdle = true }
        case "units", "nounits":
            host.hasJob = verb == "units"
            annotate("\(host.label) has " + (verb == "units" ? "units" : "no units"))
            updateJob(host) { $0.hasJob = verb == "units" }
        case "calloff":
            annotate("\(host.label)'s programs do not end in time")
            step(host, .asked(.abortHandover("job.service did not stop in time")))
        case "outdated": host.isOutdated = true
        case "image": host.image = host.record
        case "rollback": host.record = host.image ?? host.record
        case "wipe": wipe(host)
        case "regreet": greetAll(host)
        case "members": members(host)
        case "status": status(host)
        case "record": record(host)
        default: throw Unplayable("no story has the word '\(verb)'")
        }
    }
}
