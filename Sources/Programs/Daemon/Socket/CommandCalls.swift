// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Election
import Linux
import Paxos

/// A call that changes the cluster and has no reply yet.
///
/// The replica delivers the command and repeats it (R26, commands). The socket only decides how long
/// the caller waits, and puts the result into words.
struct AwaitedCommand {
    let id: RequestID
    let isTransfer: Bool
    let until: Instant?
    /// The last leader that this host knew while the command had no result.
    var leader: String
    /// The decree that carried the command out. The reply waits until this host has it too.
    var slot: Slot?
    /// When to check again whether there can be a leader at all.
    var checkAt: Instant
    /// Whether the previous check found that no leader can be elected.
    var wasBlocked = false
    /// The error to reply with, once this host has given up waiting for the command.
    var obstacle: ControlError?

    var deadline: Instant { min(until ?? .never, checkAt) }

    /// A host that has just started, or lost its leader, needs a moment to reach the voters. So a
    /// lost quorum ends a command only if two checks in a row find it.
    static let checkInterval = TimeSpan.milliseconds(500)
}

extension ControlServer {
    func begin(
        _ command: Command,
        force: Bool = false,
        timeout: UInt64?,
        of connection: ClientConnection
    ) {
        let now = Instant.now()
        let ask = Ask(id: host.makeRequestID(), command: command, force: force)
        let isTransfer = if case .transfer = command { true } else { false }
        let pending = AwaitedCommand(
            id: ask.id,
            isTransfer: isTransfer,
            until: timeLimit(timeout, from: now),
            leader: host.leader(at: now).leader ?? "",
            checkAt: now
        )
        connection.waitsFor = .command(pending)
        // Retry a postponed command only if it has a timeout, or the caller could wait forever.
        host.ask(.command(ask, retriesIfPostponed: pending.until != nil))
    }

    /// Ends the wait if its time is over, or if there will be no leader until an operator acts.
    func checkCommand(_ command: AwaitedCommand, of connection: ClientConnection, at now: Instant) {
        var command = command
        let isLate = command.until ?? .never <= now
        if let slot = command.slot, isLate {
            let text =
                "decree \(slot) has made the change, but this host has not received it in time"
            return finish(connection, ControlError.timedOut(text).reply())
        }
        let obstacle = command.slot == nil ? lastingObstacle() : nil
        let givesUp = isLate || (obstacle != nil && command.wasBlocked)
        command.checkAt = now + AwaitedCommand.checkInterval
        command.wasBlocked = obstacle != nil
        if givesUp { command.obstacle = obstacle ?? .timedOut(Self.timedOutText) }
        connection.waitsFor = .command(command)
        guard givesUp else { return }
        host.ask(.abandon(command.id))
        // Reply now if the replica has not. It reports a successful command only once the decree is
        // on this host's disk, which may hang.
        if case .command = connection.waitsFor { answered(command.id, .unknown) }
    }

    /// The reason why there will be no leader until an operator does something; nil if there is
    /// one, or an election is possible.
    private func lastingObstacle() -> ControlError? {
        guard host.leader(at: .now()).role == .unsure else { return nil }
        let status = host.status(at: .now())
        // In these states the number of reachable voters does not matter.
        let causes: [NoLeaderCause?] = [.paused, .genesis, .noDecree, .notMember, .otherCluster]
        if causes.contains(status.noLeaderCause) { return .unsure(status.text) }
        let quorum = status.quorum
        if quorum.reachable >= quorum.needed { return nil }
        return .noQuorum(
            "quorum lost: \(quorum.reachable) of \(quorum.voters) voters answer, \(quorum.needed) "
                + "are needed; start the others or repair the network",
            needed: quorum.needed,
            reachable: quorum.reachable
        )
    }

    func answered(_ id: RequestID, _ outcome: Outcome) {
        for connection in connections {
            guard case .command(var command) = connection.waitsFor, command.id == id else {
                continue
            }
            switch outcome {
            case .done(let slot):
                command.slot = slot
                connection.waitsFor = .command(command)
                replyIfDecided(of: connection)
            case .postponed(let why): finish(connection, TemporaryRefusal.reply(why))
            // An abandoned command reports the last reason for which it was postponed.
            case .refused(let why) where command.obstacle != nil:
                finish(connection, TemporaryRefusal.reply(why))
            case .refused(let why):
                finish(connection, ControlError.refused(why).reply())
            case .noLeader, .unknown:
                let reason =
                    outcome == .unknown
                    ? "this host has missed decrees, or electd is stopping here"
                    : "electd is stopping or restarting here, and has changed nothing; try again"
                let error = command.obstacle ?? lastingObstacle() ?? .unsure(reason)
                let doubt = outcome == .unknown ? ControlError.unknownOutcome : nil
                finish(connection, error.adding(doubt).reply())
            }
        }
    }

    /// Replies to a command that was carried out, as soon as this host has its decree.
    func replyIfDecided(of connection: ClientConnection) {
        guard case .command(var command) = connection.waitsFor else { return }
        guard let slot = command.slot else {
            command.leader = host.leader(at: .now()).leader ?? command.leader
            return connection.waitsFor = .command(command)
        }
        let status = host.status(at: .now())
        let epoch = status.answer.epoch
        guard status.answer.decree >= slot else { return }
        if command.isTransfer {
            let to = status.members.first { $0.leader }?.name ?? ""
            finish(connection, TransferReply(from: command.leader, to: to, epoch: epoch).reply())
        } else {
            finish(connection, ChangeReply(decree: slot, epoch: epoch).reply())
        }
    }
}

extension ControlError {
    fileprivate func adding(_ clause: String?) -> ControlError {
        guard let clause else { return self }
        let text = "\(description); \(clause)"
        return switch self {
        case .noQuorum(_, let needed, let reachable):
            .noQuorum(text, needed: needed, reachable: reachable)
        case .timedOut: .timedOut(text)
        default: .unsure(text)
        }
    }
}
