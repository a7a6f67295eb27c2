// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// What the effects of the job's rules do to the files in /run, to the holder and to the replica.

extension World {
    /// Carries out one effect. Before a request reaches the replica, the checks test that the job's
    /// state justifies it.
    mutating func perform(_ effect: JobControl.Effect, on host: Int) {
        let runtime = hosts[host].jobRuntime
        let files = runtime.files
        log(.jobEffect, on: host, "job rules: \(effect)")
        switch effect {
        case .write(let block, let stopRequest):
            if stopRequest != files.stopRequest { jobHistory.stopRequestChangedAt = now }
            // In a full /run the file can be created, but stays empty, which reads as `stopped`.
            let losesText = block != nil && now < files.fullUntil
            files.block = losesText ? .stopped : block
            files.stopRequest = stopRequest
            wake(.guardian, on: host)
        case .noteAddresses(let note): files.addressNote = note
        case .promise(let end): files.promisedUntil = max(files.promisedUntil ?? .zero, end)
        case .log, .warn: break
        case .reply(let update, _):
            runtime.unreadHoldUpdates.append(update)
            wake(jobSetup.holder, on: host)
        case .ask(.update(let localJob)):
            if !localJob.isHeld { handOverWaitsForJob(on: host) }
            report(localJob, to: host)
        case .ask(.abort(let reason)):
            handOverReachesUnits(on: host)
            checkBusyMountIsReported(of: host)
            recordAbortedHandover()
            step(host, .asked(.abortHandover(reason)))
        case .ask(.stepDown(let reason)):
            handOverReachesUnits(on: host)
            checkUnitsBeforeStepDown(on: host)
            step(host, .asked(.stepDown(reason)))
        case .ask(.stop):
            handOverReachesUnits(on: host)
            let isStillHeld = hosts[host].process?.job.control.local.isHeld == true
            step(host, .asked(.stop))
            if isStillHeld { stopGivesUpLease(on: host) }
        }
    }
}
