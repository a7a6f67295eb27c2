// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Placement

// The shell around each replica: it starts the replica, gives it one input at a time, and carries out
// its effects in order.

extension Stage {
    /// Starts a new process, which replaces a running one.
    func start(_ host: Host) {
        runCount += 1
        host.endProcess()
        host.run = runCount
        // A starting daemon writes its record again.
        host.record.id = RecordID(host.record.id.number + 1)
        let inheritedLeaseEnd = inheritableLeaseEnd(on: host)
        if inheritedLeaseEnd == nil { host.page = .unsure }
        host.replica = Replica(seed: runCount)
        host.job = LocalJob()
        step(host, .started(recoveredState(of: host, inheritedLeaseEnd: inheritedLeaseEnd)))
        if host.hasJob != nil { reportUnits(of: host) }
        connectToAll(host)
    }

    /// A new process inherits the lease on the page if it still runs, and belongs to the decree on disk.
    private func inheritableLeaseEnd(on host: Host) -> Instant? {
        guard host.leads(now), let decree = host.page.decree, decree == host.record.decided else {
            return nil
        }
        return host.page.validUntil
    }

    /// What a new process reads from its configuration and from the files that the last one has left.
    private func recoveredState(of host: Host, inheritedLeaseEnd: Instant?) -> Recovered {
        var recovered = Recovered(
            record: host.record,
            member: host.member,
            clusterName: "story",
            settings: settings,
            run: host.run,
            inherited: inheritedLeaseEnd
        )
        recovered.lostPageEndsBy = host.lostPageEndsBy
        recovered.own.versions = host.protocolVersions
        recovered.own.limits = limits
        recovered.clusterMayExist = host.hasRunInit
        if host.outlivedFile.cluster == host.record.cluster {
            recovered.outlived = host.outlivedFile.survivors
        }
        recovered.hasAskedToLeave = host.leavingFile == host.member.id
        recovered.savedPolicy = host.jobMemory?.text ?? ""
        return recovered
    }

    /// Gives the replica one input, and carries out its effects. Then the process ends if it was
    /// waiting to restart and may do so, or else the job reacts. A host that is down ignores the
    /// input.
    func step(_ host: Host, _ input: Input) {
        let time = host.clock(now)
        guard let effects = host.replica?.step(input, at: time) else { return }
        saveFiles(of: host)
        for effect in effects { perform(effect, on: host) }
        if host.isRestarting, host.replica?.mayRestart(at: time) == true {
            log(host, .crash, "ends for a restart")
            host.endProcess()
            return
        }
        letJobReact(on: host)
    }

    /// Saves what the real daemon keeps in files beside its record.
    private func saveFiles(of host: Host) {
        guard let replica = host.replica else { return }
        let hasPolicyMemory = replica.policy.memory.epoch > 0
        if hasPolicyMemory { host.jobMemory = replica.policy.memory }
        host.outlivedFile = (host.record.cluster, replica.outlived)
        host.leavingFile = replica.hasAskedToLeave ? host.member.id : nil
    }

    private func perform(_ effect: Effect, on host: Host) {
        switch effect {
        case .withdraw:
            log("\(host.label) withdraws its answer")
            publishPage(on: host)
        case .publish: publishPage(on: host)
        case .write(let record):
            host.pendingWrite = (record, syncsAt: host.diskState == .slow ? .never : now + syncTime)
        case .send(let envelope): send(envelope, from: host)
        case .emit(let event): handle(event, on: host)
        }
    }

    private func publishPage(on host: Host) {
        guard let answer = host.replica?.answer(at: host.clock(now)) else { return }
        host.page = answer
        guard host.leads(now) else { return }
        if host.isHeld { host.programsRunUntil = max(host.programsRunUntil, answer.validUntil) }
        checkLease(of: host)
    }

    private func handle(_ event: Event, on host: Host) {
        log(event, on: host)
        check(event, on: host)
        switch event {
        case .stopped, .storageFailed, .removed, .superseded:
            host.endProcess()
            host.page = .unsure
        default: break
        }
    }

    /// Ends the write that is under way, and tells the replica whether the disk has stored it.
    func finishSync(on host: Host) {
        guard let record = host.pendingWrite.take()?.record else { return }
        guard host.diskState != .failing else { return step(host, .storageFailed) }
        drawSync(of: record, on: host)
        host.record = record
        step(host, .stored(record.id))
    }

    // What a script can do to a daemon.

    func crash(_ host: Host) {
        host.endProcess()
        log(host, .crash, "is killed")
    }

    /// Ends a freeze. The daemon first notices its expired timer, and then reads the waiting messages.
    func resume(_ host: Host) {
        host.isFrozen = false
        log(host, .start, "continues, " + (host.leads(now) ? "leading" : "not leading"))
        if let deadline = host.replica?.deadline, deadline <= host.clock(now) {
            step(host, .deadline)
        }
        let inbox = host.inbox
        host.inbox = []
        for packet in inbox { deliver(packet) }
    }

    /// Destroys the disk. The process ends, and the next one asks to join under a new identity.
    func wipe(_ host: Host) {
        if host.replica != nil { crash(host) }
        log(host, .trouble, "loses its disk")
        host.member.id = host.member.id.nextIdentity
        host.record = Record(node: host.member.id, origin: .join)
        host.page = .unsure
        host.jobMemory = nil
    }

    /// Prepares a host without a decree to create a cluster with the first hosts of the story.
    func runInit(on host: Host) {
        host.record = Record(node: host.member.id, origin: .bootstrap(initialList))
        host.hasRunInit = true
    }
}
