// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    mutating func order(_ command: Command, force: Bool = false, on host: Int? = nil) {
        give(.command(Ask(id: requestID(), command: command, force: force)), to: host ?? victim())
    }
}

// Callers give commands, repeat them, and give up on them.

extension World {
    /// Gives a host a command, whose caller waits for a random time. The number of the command
    /// decides these choices, so they do not change the other faults of a seed.
    mutating func give(_ request: LocalRequest, to host: Int, mayOverlap: Bool = true) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused else {
            return
        }
        let (ask, list): (Ask, [MemberEntry]?)
        switch request {
        case .command(let given, _):
            ask = given
            list = nil
        case .members(let members, let id):
            ask = Ask(id: id, command: .resume, force: true)
            list = members
        default: broken("\(request) is no command")
        }
        let node = hosts[host].node
        commands[ask.id] = CommandRecord(
            ask: ask,
            members: list,
            asker: node,
            floors: commands.reported
        )
        if ask.command == .remove(name: node.name) { commands.leavers.insert(node) }
        var dice = Dice(seed: ask.id.number, 12)
        let timeout = dice.pickLog(plan.lease / 2...plan.lease * 8)
        // After the faults, the checks of progress decide how long a command may take.
        if injectsFaults { queue.plan(.caller(.giveUp(ask.id, host: host)), at: now + timeout) }
        if mayOverlap, plan.has(.membership) || plan.has(.turnover), injectsFaults {
            overlapCommand(of: host, &dice)
        }
        trace.record(now, host, .command, 0, "is asked: \(request)")
        let retriesIfPostponed = injectsFaults && dice.one(in: 2)
        step(
            host,
            .asked(list == nil ? .command(ask, retriesIfPostponed: retriesIfPostponed) : request)
        )
    }

    /// Plans a second command. Sometimes the first asker also hears nothing until the leader has carried
    /// out both and restarted, because random faults almost never give that sequence.
    private mutating func overlapCommand(of asker: Int, _ dice: inout Dice) {
        let id = RequestID(dice.next())
        let host = dice.below(plan.hosts)
        let delay = dice.pickLog(1...plan.lease)
        guard let leader, leader != asker, plan.has(.cut), plan.has(.crash), dice.one(in: 2) else {
            return queue.plan(.caller(.overlap(id, host: host)), at: now + delay)
        }
        cut(hosts.indices.filter { $0 != asker }.map { $0 * 256 + asker }, for: plan.lease)
        queue.plan(.caller(.overlap(id, host: leader)), at: now + plan.lease / 4)
        queue.plan(.turn(host: leader, away: plan.lease / 10), at: now + plan.lease / 2)
    }

    mutating func call(_ step: CallerStep) {
        switch step {
        case .giveUp(let id, let host):
            guard let process = hosts[host].process, process.isStarted, commands[id]?.result == nil
            else { return }
            if process.isPaused { return queue.plan(.caller(step), at: now + plan.lease) }
            self.step(host, .asked(.abandon(id)))
        case .writeLabel(let count, let period):
            guard !isOver else { return }
            queue.plan(.caller(.writeLabel(count: count + 1, period: period)), at: now + period)
            guard let leader else { return }
            let label = Label(key: "position", value: "\(count)")
            let change = MemberChange(labels: [label], labelKeys: [label.key])
            order(.set(name: hosts[leader].node.name, change), on: leader)
        case .overlap(let id, let host):
            guard injectsFaults else { return }
            let label = Label(key: "o", value: "\(id.number % 10)")
            let change = MemberChange(labels: [label], labelKeys: [label.key])
            let ask = Ask(id: id, command: .set(name: hosts[host].node.name, change))
            give(.command(ask), to: host, mayOverlap: false)
        }
    }
}

enum CallerStep {
    case giveUp(RequestID, host: Int)
    /// Another operator changes a label. A decree names only the last command, so this one hides the
    /// one before it from every host that misses a message.
    case overlap(RequestID, host: Int)
    /// A script publishes a counter in a label, such as the position of a replica.
    case writeLabel(count: Int, period: Moment)
}
