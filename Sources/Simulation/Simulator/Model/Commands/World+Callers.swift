// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The callers of commands, such as `electctl`. They submit a command to one host, and give up on it
// if the result takes too long.

/// Something that a caller does later.
enum CallerStep {
    case giveUp(RequestID, host: Int)
    /// A second operator changes a label. A decree names only the last command, so this one hides the
    /// one before it from every host that misses a message.
    case submitOverlappingCommand(RequestID, host: Int)
    /// A script keeps publishing a counter in a label, such as the position of a database replica.
    case writeLabel(counter: Int, period: Span)
}

extension World {
    /// Submits a command to the given host, or else to a random one.
    mutating func submit(_ command: Command, force: Bool = false, to host: Int? = nil) {
        let ask = Ask(id: RequestID(faultPRNG.next()), command: command, force: force)
        submit(ask, to: host ?? drawVictim())
    }

    /// Submits a request, unless the daemon cannot take it now. The request's number seeds the caller's
    /// choices, so that they do not change the other faults of the world.
    ///
    /// - Parameter members: A whole list of members, which is requested in place of the command.
    mutating func submit(
        _ ask: Ask,
        members: [MemberEntry]? = nil,
        to host: Int,
        mayOverlap: Bool = true
    ) {
        guard hosts[host].process?.isResponsive == true else { return }
        commands.add(ask, members: members, submittedTo: hosts[host].node)
        var prng = PRNG(seed: ask.id.number, stream: .caller)
        let timeout = prng.pickLogUniform(plan.lease / 2...plan.lease * 8)
        // After the faults, the checks of progress decide how long a command may take.
        if injectsFaults {
            schedule(.caller(.giveUp(ask.id, host: host)), after: timeout)
            if mayOverlap, plan.has(.membership) || plan.has(.turnover) {
                scheduleOverlappingCommand(firstSubmittedTo: host, &prng)
            }
        }
        let membersRequest = members.map { LocalRequest.members($0, id: ask.id) }
        log(.command, on: host, "is asked: \(membersRequest ?? .command(ask))")
        let retries = injectsFaults && prng.flipCoin()
        step(host, .asked(membersRequest ?? .command(ask, retriesIfPostponed: retries)))
    }

    /// Sometimes the host with the first command also receives nothing until the leader has carried out
    /// both commands and restarted, because random faults almost never give that sequence.
    private mutating func scheduleOverlappingCommand(firstSubmittedTo host: Int, _ prng: inout PRNG)
    {
        let id = RequestID(prng.next())
        let anyHost = prng.below(plan.hostCount)
        let delay = prng.pickLogUniform(.nanosecond...plan.lease)
        guard let leader, leader != host, plan.has(.cut), plan.has(.crash), prng.flipCoin() else {
            return schedule(.caller(.submitOverlappingCommand(id, host: anyHost)), after: delay)
        }
        cut(otherHosts(than: host).map { NetworkPath(from: $0, to: host) }, for: plan.lease)
        schedule(.caller(.submitOverlappingCommand(id, host: leader)), after: plan.lease / 4)
        schedule(.killDaemon(host: leader, downtime: plan.lease / 10), after: plan.lease / 2)
    }

    mutating func perform(_ callerStep: CallerStep) {
        switch callerStep {
        case .giveUp(let id, let host):
            guard let process = hosts[host].process, process.isStarted, commands[id]?.result == nil
            else { return }
            guard !process.isPaused else { return schedule(.caller(callerStep), after: plan.lease) }
            step(host, .asked(.abandon(id)))
        case .submitOverlappingCommand(let id, let host):
            guard injectsFaults else { return }
            let lastDigit = id.number % 10
            let command = Command.setLabel("o", to: "\(lastDigit)", of: hosts[host].node)
            submit(Ask(id: id, command: command), to: host, mayOverlap: false)
        case .writeLabel(let counter, let period):
            guard !isOver else { return }
            schedule(.caller(.writeLabel(counter: counter + 1, period: period)), after: period)
            guard let leader else { return }
            submit(.setLabel("position", to: "\(counter)", of: hosts[leader].node), to: leader)
        }
    }
}
