// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    mutating func step(_ host: Int, _ input: Input) {
        let clock = local(host)
        steps += 1
        stepDice = stepLanes.next(host)
        guard let process = hosts[host].process else { return }
        countSituations(host, process, input)
        let effects = process.replica.step(input, at: clock)
        traceWriter?.step(host, input, effects, in: self)
        copiesAreNoticed(host, effects)
        if let said = process.replica.transcript {
            newVotersAnswer(host, said)
            otherClustersGetNoWord(host, said)
            copiesAreNotCounted(host, said)
            checkInvariant(host, process, input, said)
        }
        let count = effects.count
        if injectsFaults, count > 1 {
            if plan.has(.halfStep), stepDice.one(in: 400),
                strikes(.halfStep, on: host, "of \(count) effects not all are carried out")
            {
                perform(host, effects[..<stepDice.below(count)])
                return fall(host, power: plan.has(.power) && stepDice.one(in: 3))
            }
            if plan.has(.halfPause), stepDice.one(in: 400),
                strikes(.halfPause, on: host, "of \(count) effects not all are carried out")
            {
                let done = stepDice.below(count)
                perform(host, effects[..<done])
                process.rest = effects[done...]
                return pause(host)
            }
        }
        perform(host, effects[...])
        if hosts[host].process != nil {
            if !process.replica.holdsEvents { watchHasNoGap(host) }
            toldHostsLetGo(host)
            currentListsAreFresh(host)
            setTimer(host)
            endForRestart(host)
            passReadiness(host)
            stepJobControl(host)
        }
    }

    mutating func perform(_ host: Int, _ effects: Slice<Effects>) {
        guard let run = hosts[host].process?.run else { return }
        for effect in effects {
            // Some events end the process.
            guard hosts[host].process?.run == run, violation == nil else { return }
            switch effect {
            case .withdraw:
                publish(host)
                hosts[host].process?.told = Snapshot(hosts[host].page)
            case .write(let record): write(host, record)
            case .send(let envelope):
                send(host, envelope)
                disturb(envelope, of: host)
            case .publish: publish(host)
            case .emit(let event): handleEvent(host, event)
            }
        }
    }

    /// The page gets the answer of this moment (R16, no cached answer).
    private mutating func publish(_ host: Int) {
        guard let answer = hosts[host].process?.answer(at: local(host)) else { return }
        let page = Page(
            standing: answer.standing,
            decree: answer.decree,
            validUntil: answer.validUntil,
            boot: hosts[host].boot
        )
        writePage(page, on: host)
        guard page != hosts[host].page else { return }
        let before = hosts[host].page.decree
        hosts[host].page = page
        trace.record(
            now,
            host,
            .page,
            UInt64(bitPattern: page.validUntil.nanoseconds),
            "page: \(page.standing) epoch=\(page.decree?.epoch ?? 0) "
                + "slot=\(page.decree?.slot ?? 0) until \(page.validUntil.nanoseconds)"
        )
        traceWriter?.claim(host, page, in: self)
        recordPublished(page.decree)
        checkPage(host)
        detectAgreement()
        if plan.has(.move) { lookElsewhere(host, than: before) }
        if plan.isSealed { reach(host) }
    }

    mutating func hear(_ host: Int, stored id: RecordID, failed: Bool) {
        if failed {
            hosts[host].process?.hasHeardOfFailure = true
            return step(host, .storageFailed)
        }
        hosts[host].process?.stored = id
        step(host, .stored(id))
    }

    mutating func setTimer(_ host: Int) {
        if let deadline = hosts[host].process?.deadline { setTimer(host, to: deadline) }
    }

    private mutating func setTimer(_ host: Int, to deadline: Instant) {
        guard let process = hosts[host].process else { return }
        var moment = max(now, hosts[host].clock.moment(of: deadline))
        if let timer = process.timer, timer <= moment { return }
        if plan.has(.lateTimer), injectsFaults, stepDice.one(in: 10),
            strikes(.lateTimer, on: host, "the timer set now")
        {
            moment += stepDice.pickLog(10_000...plan.lease)
        }
        process.timer = moment
        queue.plan(.timer(host: host, run: process.run), at: moment)
    }

    mutating func timer(_ host: Int, _ run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.timer == now else {
            return
        }
        hosts[host].process?.timer = nil
        if process.isPaused {
            hosts[host].process?.inbox.append(.timer)
        } else if let deadline = process.deadline {
            if deadline <= local(host) {
                step(host, .deadline)
            } else {
                setTimer(host, to: deadline)
            }
        }
    }

    private mutating func handleEvent(_ host: Int, _ event: Event) {
        trace.record(now, host, .event, 0, "\(event)")
        hosts[host].process?.told = Snapshot(hosts[host].page)
        checkEvent(host, event)
        switch event {
        case .decided(let decree): hosts[host].historyFile.append(decree, unixTime: unixTime)
        case .stopped:
            exit(host)
            queue.plan(.boot(host: host), at: now + faultDice.pickLog(1_000_000...plan.lease * 3))
        case .storageFailed:
            exit(host)
            queue.plan(.boot(host: host), at: now + 20_000_000)
        case .removed:
            exit(host)
            hosts[host].isRetired = true
        case .superseded:
            exit(host)
            hosts[host].staysDown = true
        case .olderImage:
            // The host continues as if its disk were lost (R23a).
            exit(host)
            _ = createIdentity(host)
            queue.plan(.boot(host: host), at: now + 20_000_000)
        default: break
        }
    }
}

extension World {
    mutating func startClock(of host: Int) {
        hosts[host].clock = HostClock(
            at: now,
            reading: faultDice.pickLog(1_000_000...1_000_000_000_000_000),
            ppm: anyRate()
        )
    }

    /// Any rate that the protocol allows, in half of the cases an end of the range, where errors in
    /// the arithmetic show.
    mutating func anyRate() -> Int64 {
        let bound = plan.clockPPM
        let ppm = faultDice.pick(-bound...bound)
        return faultDice.one(in: 2) ? (faultDice.one(in: 2) ? bound : -bound) : ppm
    }

    mutating func boot(_ host: Int) {
        guard hosts[host].process == nil, !hosts[host].isRetired, !hosts[host].staysDown else {
            return
        }
        let run = faultDice.next()
        hosts[host].process = Process(run: run, seed: faultDice.next(), hosts: plan.hosts)
        trace.record(now, host, .start, run, "process begins")
        readRecord(host)
    }

    /// Both copies of the record are written, so the replica starts.
    mutating func ready(_ host: Int) {
        guard let process = hosts[host].process, let record = process.record else { return }
        process.isStarted = true
        hosts[host].hasDamagedCopy = false
        hosts[host].hasFailed = false
        process.stored = record.id
        hosts[host].stored = record.id
        let run = process.run
        let page = hosts[host].page
        var inherited: Instant?
        if page.standing == .leader, page.boot == hosts[host].boot, let decided = record.decided,
            page.decree == decided, page.validUntil > local(host)
        {
            inherited = page.validUntil
        } else {
            hosts[host].page = Page(boot: hosts[host].boot)
        }
        process.told = Snapshot(hosts[host].page)
        process.inherited = inherited
        if plan.isSealed { openSessions(host) }
        var recovered = Recovered(
            record: record,
            member: hosts[host].member,
            clusterName: "world",
            settings: plan.settings,
            run: run,
            inherited: inherited
        )
        recovered.own.versions = hosts[host].versions
        recovered.own.limits = plan.limits
        if hosts[host].outlived.cluster == record.cluster {
            recovered.outlived = hosts[host].outlived.survivors
        }
        recovered.hasAskedToLeave = hosts[host].leaving == record.node
        if hosts[host].jobMemory.boot == hosts[host].boot {
            recovered.savedPolicy = hosts[host].jobMemory.text
        }
        recovered.own.abilities = abilities(of: host)
        if hosts[host].countsByDrift {
            recovered.own.clocks = ClockBound(ppm: Int64(plan.settings.driftPPM))
        }
        beginJobs(host, process, from: record)
        step(host, .started(recovered))
        if plan.isSealed { return reach(host) }
        for other in hosts.indices where other != host { beginHandshake(host, other) }
    }

    /// In a world with upgrades, every third process is of a release without abilities, so restarts
    /// both upgrade and downgrade hosts.
    func abilities(of host: Int) -> Abilities {
        let isOlder = plan.has(.upgrade) && hosts[host].process?.run.isMultiple(of: 3) == true
        return isOlder || hosts[host].countsByDrift ? [] : .all
    }

    /// The kernel keeps unsynced writes unless the power fails.
    mutating func crash(_ host: Int, power: Bool) {
        if hosts[host].process != nil {
            trace.record(now, host, .crash, power ? 1 : 0, power ? "POWER LOST" : "KILLED")
            if power { countPowerLoss(host) }
            // The profile `canary` forgets what was promised and accepted.
            if plan.isForgetful, var record = hosts[host].record {
                record.promised = .zero
                record.accepted = nil
                hosts[host].drive.fill(record)
                diskChanged(host)
            }
            hosts[host].endProcess()
            disconnect(host)
        }
        if power { losePower(host) }
    }

    /// The page was in memory, and the clock starts again.
    mutating func losePower(_ host: Int) {
        hosts[host].boot += 1
        diskDice = diskLanes.next(host)
        hosts[host].drive.losePower(tears: plan.has(.tornWrite), &diskDice)
        diskChanged(host)
        hosts[host].page = Page(boot: hosts[host].boot)
        hosts[host].machine = Machine()
        startClock(of: host)
    }

    mutating func exit(_ host: Int) {
        trace.record(now, host, .exit, 0, "process ends")
        hosts[host].endProcess()
        hosts[host].page = Page(boot: hosts[host].boot)
        disconnect(host)
    }

    mutating func pause(_ host: Int) {
        guard let process = hosts[host].process, !process.isPaused else { return }
        trace.record(now, host, .freeze, 0, "IS PAUSED")
        hosts[host].process?.isPaused = true
        let time = faultDice.pickLog(plan.lease / 50...plan.lease * 4)
        queue.plan(.wake(host: host, run: process.run), at: now + time)
    }

    mutating func wake(_ host: Int, _ run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.isPaused else {
            return
        }
        trace.record(now, host, .thaw, 0, "CONTINUES")
        let rest = process.rest
        let inbox = process.inbox
        process.isPaused = false
        process.rest = nil
        process.inbox = []
        if let rest { perform(host, rest) }
        schedule(.daemon, on: host)
        var isTimerFirst = stepDice.one(in: 2)
        for waiting in inbox {
            guard hosts[host].process?.run == run, violation == nil else { return }
            if isTimerFirst, let deadline = hosts[host].process?.deadline,
                deadline <= local(host)
            {
                step(host, .deadline)
                isTimerFirst = false
            }
            guard !(hosts[host].process?.isPaused ?? true) else {
                hosts[host].process?.inbox.append(waiting)
                continue
            }
            switch waiting {
            case .packet(let packet): receive(packet)
            case .stored(let id, let failed): hear(host, stored: id, failed: failed)
            case .timer: break
            }
        }
        if hosts[host].process?.run == run { setTimer(host) }
    }
}

extension World {
    /// Gives a message to the replica. The checker follows R23 with code of its own, to compare the
    /// replica with it.
    mutating func hear(_ host: Int, _ message: Message, from node: NodeID, _ session: Instant) {
        var message = message
        if case .heartbeat(var heartbeat) = message.body, abilities(of: host).isEmpty {
            // An older release skips these fields.
            heartbeat.tableVersion = nil
            heartbeat.changes = nil
            message.body = .heartbeat(heartbeat)
        }
        mustRefuse = isForeign(message, to: host) ? node : nil
        if let process = hosts[host].process, node != hosts[host].node {
            recordReceived(host, process, message, from: node, session)
        }
        step(host, .received(message, from: node, session: session))
    }
}
