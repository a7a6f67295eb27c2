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
