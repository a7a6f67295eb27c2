// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The callers of commands, such as `electctl`. They submit a command to one host, and give up on it
// if the result takes too long.

/// Something that a caller does later.
enum CallerStep {
    /// The caller's timeout expires, so it abandons its request unless the result has come.
    case giveUp(RequestID, host: Int)
    /// Another operator changes a label. A decree names only the last command, so a host that misses
    /// a decree cannot see from the next decree that an earlier command was carried out.
    case submitOverlappingCommand(RequestID, host: Int)
    /// A script keeps publishing a counter in a label, such as the position of a database replica.
    case writeLabel(counter: Int, period: TimeSpan)
}

extension World {
    /// Submits a command to the given host, or else to a random one.
    mutating func submit(_ command: Command, force: Bool = false, to host: Int? = nil) {
        let ask = Ask(id: RequestID(faultPRNG.next()), command: command, force: force)
        submit(ask, to: host ?? drawVictim())
    }

    /// Submits a request, unless the daemon cannot take it now. The caller draws its choices from a
    /// PRNG of its own, so that they do not change the other faults of the world.
    ///
    /// - Parameters:
    ///   - members: A whole list of members, which is requested in place of the command.
    ///   - mayOverlap: Whether a second operator may submit a command soon afterwards.
    mutating func submit(
        _ ask: Ask,
        members: [MemberEntry]? = nil,
        to host: Int,
        mayOverlap: Bool = true
    ) {
        guard hosts[host].process?.isResponsive == true else { return }
        commands.add(ask, members: members, submittedTo: hosts[host].node)
        var prng = PRNG(seed: ask.id.number, stream: .caller)
        // Some callers give up before an election can finish, and others wait through several.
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

    /// Lets a second operator submit a command within a lease of the first command. Where the world
    /// has cuts and crashes, this may also hide the first result; see `hideResult`.
    private mutating func scheduleOverlappingCommand(firstSubmittedTo host: Int, _ prng: inout PRNG)
    {
        let id = RequestID(prng.next())
        let anyHost = prng.below(plan.hostCount)
        let delay = prng.pickLogUniform(.nanosecond...plan.lease)
        if let leader, leader != host, plan.has(.cut), plan.has(.crash), prng.flipCoin() {
            hideResult(from: host, behind: id, on: leader)
        } else {
            schedule(.caller(.submitOverlappingCommand(id, host: anyHost)), after: delay)
        }
    }

    /// Cuts all paths to a host for one lease. Meanwhile the leader gets a second command and then
    /// restarts, so that it forgets the first result. Random faults almost never give this
    /// sequence.
    ///
    /// Repeating a command that is still in force changes nothing, and so would go unnoticed. The
    /// host therefore also sets the label that the second command overwrites.
    private mutating func hideResult(from host: Int, behind id: RequestID, on leader: Int) {
        let timeToSecondCommand = plan.lease / 4
        let timeToKill = plan.lease / 2
        let downtime = plan.lease / 10
        cut(otherHosts(than: host).map { NetworkPath(from: $0, to: host) }, for: plan.lease)
        // The label's value is the last digit of the number, so the two values differ.
        let overwritten = RequestID(id.number ^ 1)
        schedule(.caller(.submitOverlappingCommand(overwritten, host: host)), after: .nanosecond)
        schedule(.caller(.submitOverlappingCommand(id, host: leader)), after: timeToSecondCommand)
        schedule(.killDaemon(host: leader, downtime: downtime), after: timeToKill)
    }

    mutating func perform(_ callerStep: CallerStep) {
        switch callerStep {
        case .giveUp(let id, let host): giveUp(id, on: host)
        case .submitOverlappingCommand(let id, let host): submitOverlappingCommand(id, to: host)
        case .writeLabel(let counter, let period): writeLabel(counter: counter, period: period)
        }
    }

    /// Abandons a request that has no result yet. If the daemon is frozen, the caller tries again
    /// later.
    private mutating func giveUp(_ id: RequestID, on host: Int) {
        guard let process = hosts[host].process, process.isStarted, commands[id]?.result == nil
        else { return }
        if process.isFrozen {
            schedule(.caller(.giveUp(id, host: host)), after: plan.lease)
        } else {
            step(host, .asked(.abandon(id)))
        }
    }

    /// Changes a label of the leader, or else of this host, unless the faults have ended. Its key and
    /// value are arbitrary, and short so that the decree hardly grows.
    private mutating func submitOverlappingCommand(_ id: RequestID, to host: Int) {
        guard injectsFaults else { return }
        let lastDigit = id.number % 10
        let command = Command.setLabel("o", to: "\(lastDigit)", of: hosts[leader ?? host].node)
        submit(Ask(id: id, command: command), to: host, mayOverlap: false)
    }

    private mutating func writeLabel(counter: Int, period: TimeSpan) {
        guard !isOver else { return }
        schedule(.caller(.writeLabel(counter: counter + 1, period: period)), after: period)
        guard let leader else { return }
        submit(.setLabel("position", to: "\(counter)", of: hosts[leader].node), to: leader)
    }
}
