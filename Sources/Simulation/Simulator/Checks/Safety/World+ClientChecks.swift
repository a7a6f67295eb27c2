// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos
import RecordFormat

// What applications may rely on when they read the lease page, watch events, or use a fence.

extension World {
    /// If all hosts read their page at once, at most one leads.
    func readersNeverBothHold() {
        let all = hosts.indices.filter { leads($0) }
        guard all.count > 1 else { return }
        for own in histories.indices {
            let holders = all.filter { cluster(of: hosts[$0].page.decree) == own }
            guard holders.count > 1, !mayOverlap(holders[0], holders[1]) else { continue }
            let names = holders.map { "\(hosts[$0].node)" }.joined(separator: " and ")
            violate("readersNeverBothHold", "\(names) read that they lead")
        }
    }

    /// A fenced register has one writer for each epoch, in order.
    func fencedResourceTakesNoStaleWrite(_ request: ClientRequest) {
        let last = histories[request.cluster].lastWrite
        if let last, request.epoch < last.epoch {
            return violate(
                "fencedResourceTakesNoStaleWrite",
                "n\(request.host + 1) wrote under epoch \(request.epoch), after "
                    + "n\(last.host + 1) under \(last.epoch)"
            )
        }
        if let last, request.epoch == last.epoch, request != last {
            violate(
                "fencedResourceTakesNoStaleWrite",
                "n\(request.host + 1) and n\(last.host + 1) both wrote under epoch \(request.epoch)"
            )
        }
        histories[request.cluster].lastWrite = request
    }

    /// A fenced register never refuses the leader.
    func leadersAreNotRefused(_ request: ClientRequest) {
        guard leads(request.host), !hosts[request.host].countsByDrift,
            hosts[request.host].incarnation == request.incarnation,
            hosts[request.host].page.decree?.epoch == request.epoch
        else { return }
        violate(
            "leadersAreNotRefused",
            "n\(request.host + 1) leads epoch \(request.epoch) and is refused"
        )
    }

    /// The last event for watchers agrees with the page, unless an event waits for the disk.
    func watchHasNoGap(_ host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused else {
            return
        }
        let page = Snapshot(hosts[host].page)
        if process.told != page {
            violate("watchHasNoGap", "\(hosts[host].node) told \(process.told) and shows \(page)")
        }
    }
}

// The published list.
extension World {
    func recordPublished(_ decree: Decree?) {
        while members.publishedAt.count < decree?.slot ?? 0 { members.publishedAt.append(now) }
    }

    /// A current list was the newest at most one lease ago, plus the network's delay. Some faults
    /// delay a heartbeat without a limit.
    func currentListsAreFresh(_ host: Int) {
        guard let process = hosts[host].process, let decree = hosts[host].page.decree else {
            return
        }
        let until = process.inspect { $0.membersUntil }
        guard until != process.membersUntil else { return }
        process.membersUntil = until
        guard histories.count == 1, plan.links.isEmpty, plan.profile != .sick, until > local(host),
            ![Fault.delay, .overtake, .pause, .halfPause, .halfAction, .replay]
                .contains(where: plan.has)
        else { return }
        let outdatedAt = members.publishedAt.dropFirst(Int(decree.slot)).first ?? now
        let age = now - outdatedAt + (until - local(host)).nanoseconds
        let lease = history.chosen.dropFirst(Int(decree.slot) - 1).map(\.state.settings.lease).max()
        // A clock may be a tenth fast or slow.
        guard age > (lease ?? .zero).nanoseconds * 5 / 4 + plan.delay.upperBound else { return }
        violate(
            "currentListsAreFresh",
            "\(hosts[host].node) takes slot \(decree.slot) for current until "
                + "\(Span(nanoseconds: age)) after a newer one was published"
        )
    }

    static let second: Moment = 1_000_000_000
}
