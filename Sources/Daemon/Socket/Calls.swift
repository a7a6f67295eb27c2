// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Control
internal import ElectTypes
internal import Election
internal import Jobs
internal import Linux
internal import Paxos

/// A command from the socket that has no reply yet.
struct PendingCommand {
    enum Stage {
        case asked
        /// Waits for a leader that can execute it. `refusal` is the reason if one refused it for now.
        case postponed(refusal: String?)
        /// The leader has executed it. The reply waits until this host has the decree too.
        case decided(Slot)
    }

    var ask: Ask
    let until: Instant?
    var stage = Stage.asked
    /// The leader that was asked last.
    var leader = ""
}

extension ControlServer {
    private static let keyTrial = Span.seconds(1)

    func begin(_ call: Call, of connection: Connection) {
        let now = Instant.now()
        connection.isOneway = call.oneway
        switch call.request {
        case .getLeader:
            say(host.leaderBytes(at: now), to: connection)
        case .getStatus:
            say(StatusReply(status: host.status(at: now)).reply(), to: connection)
        case .waitLeader(let wait):
            let until = deadline(wait.timeoutMilliseconds, from: now)
            if let reply = reply(to: wait, at: now) {
                say(reply, to: connection)
            } else {
                connection.waitsFor = .leader(wait, until: until)
            }
        case .watch:
            connection.waitsFor = .events
            say(snapshot(at: now), to: connection)
        case .hold:
            connection.waitsFor = .hold
            host.jobs.hold(connection.token)
        case .transfer(let asked):
            guard allows(connection, unless: asked.to.flatMap(HostName.objection)) else { return }
            begin(.transfer(to: asked.to), timeout: asked.timeoutMilliseconds, of: connection)
        case .change(let asked):
            let objection = asked.change.objection(among: host.status(at: now).members)
            guard allows(connection, unless: objection) else { return }
            let command = asked.change.command(here: host.name)
            begin(command, force: asked.force, timeout: asked.timeoutMilliseconds, of: connection)
        case .getHistory(let limit):
            say(host.historyBytes(limit: Int(clamping: limit ?? .max)), to: connection)
        case .listMembers:
            say(host.members(at: now).reply(), to: connection)
        case .getTiming:
            say(host.timing(at: now).reply(), to: connection)
        case .getMetrics:
            say(MetricsReply(text: host.metrics(at: now)).reply(), to: connection)
        case .measure:
            connection.waitsFor = .findings(until: host.beginMeasuring(at: now)) { [unowned host] in
                host.measured(at: .now()).reply()
            }
        case .rotateKey(let asked):
            guard allows(connection) else { return }
            do throws(ControlError) {
                let reply = try host.rotateKey(asked)
                if reply.without.isEmpty { return say(reply.reply(), to: connection) }
                // Meanwhile, handshakes show which members have the key already.
                connection.waitsFor = .findings(until: now + Self.keyTrial) { [unowned host] in
                    let without = host.status(at: .now()).withoutNewKey
                    return RotateKeyReply(isChange: reply.isChange, without: without).reply()
                }
            } catch {
                say(error.reply(), to: connection)
            }
        case .getInfo:
            say(ServiceInfo(version: version).reply(), to: connection)
        case .getInterfaceDescription(let name):
            let reply =
                Interface(rawValue: name).map { InterfaceDescription($0).reply() }
                ?? ControlError.interfaceNotFound(name).reply()
            say(reply, to: connection)
        }
    }

    private func snapshot(at now: Instant) -> [UInt8] {
        let status = host.status(at: now)
        let reply = WatchReply(
            sequence: host.sequence,
            kind: WatchReply.snapshot,
            cause: status.cause,
            text: status.text,
            status: status
        )
        return reply.reply(continues: true)
    }

    /// Returns whether the program may make a change. Otherwise it gets the refusal.
    func allows(_ connection: Connection, unless objection: String? = nil) -> Bool {
        let denied = ControlError.permissionDenied(
            "only root and members of the group \(AdminRights.groupName) may change anything: "
                + "use sudo, or have yourself added to that group"
        )
        let error = mayChange(connection.stream) ? objection.map { .refused($0) } : denied
        if let error { say(error.reply(), to: connection) }
        return error == nil
    }

    private func begin(
        _ command: Command,
        force: Bool = false,
        timeout: UInt64?,
        of connection: Connection
    ) {
        let ask = Ask(id: host.makeRequestID(), command: command, force: force)
        submit(PendingCommand(ask: ask, until: deadline(timeout, from: .now())), of: connection)
    }

    /// A repeat has the same ID, so a leader that has executed the command replies with the result.
    private func submit(_ command: PendingCommand, of connection: Connection) {
        var command = command
        (command.stage, command.leader) = (.asked, host.leader(at: .now()).leader ?? "")
        connection.waitsFor = .command(command)
        host.ask(command.ask)
    }

    /// The reason why there will be no leader until an operator does something; nil if an election
    /// is possible.
    func lastingObstacle() -> ControlError? {
        let status = host.status(at: .now())
        // In these states the number of reachable voters does not matter.
        if ["paused", "genesis", "no_decree", "not_member", "other_cluster"].contains(status.cause)
        {
            return .unsure(status.text)
        }
        let quorum = status.quorum
        if quorum.reachable >= quorum.needed { return nil }
        return .noQuorum(
            "quorum lost: \(quorum.reachable) of \(quorum.voters) voters answer, \(quorum.needed) "
                + "are needed; start the others or repair the network",
            needed: quorum.needed,
            reachable: quorum.reachable
        )
    }

    func answerChanged() {
        for connection in connections {
            if case .command(let command) = connection.waitsFor {
                finishIfDecided(command, of: connection)
                if case .postponed = command.stage, host.leader(at: .now()).role != .unsure {
                    submit(command, of: connection)
                }
            }
            guard case .leader(let wait, _) = connection.waitsFor else { continue }
            if let reply = reply(to: wait, at: .now()) { finish(connection, reply) }
        }
    }

    func answered(_ id: RequestID, _ outcome: Outcome) {
        for connection in connections {
            guard case .command(var command) = connection.waitsFor, case .asked = command.stage,
                command.ask.id == id
            else { continue }
            switch outcome {
            case .done(let slot): command.stage = .decided(slot)
            case .postponed(let why) where command.until != nil:
                // Use a new ID: the leader replies to the old one as it did before.
                (command.ask.id, command.stage) = (host.makeRequestID(), .postponed(refusal: why))
            case .refused(let why), .postponed(let why):
                return finish(connection, ControlError.refused(why).reply())
            case .noLeader:
                if let obstacle = lastingObstacle() { return finish(connection, obstacle.reply()) }
                command.stage = .postponed(refusal: nil)
            }
            connection.waitsFor = .command(command)
            finishIfDecided(command, of: connection)
        }
    }

    private func finishIfDecided(_ command: PendingCommand, of connection: Connection) {
        guard case .decided(let slot) = command.stage else { return }
        let status = host.status(at: .now())
        let epoch = status.answer.epoch
        guard status.answer.decree >= slot else { return }
        if case .transfer = command.ask.command {
            let to = status.members.first { $0.leader }?.name ?? ""
            finish(connection, TransferReply(from: command.leader, to: to, epoch: epoch).reply())
        } else {
            finish(connection, ChangeReply(decree: slot, epoch: epoch).reply())
        }
    }

    /// A call without a timeout, or with 0, waits forever.
    private func deadline(_ milliseconds: UInt64?, from now: Instant) -> Instant? {
        milliseconds.flatMap { $0 > 0 ? now + .milliseconds($0) : nil }
    }
}

extension Change {
    /// - Parameter here: this host's name, the default of some commands.
    func command(here: String) -> Command {
        switch self {
        case .addMember(let name, let role): .admit(name: name, role: role.ofMember)
        case .removeMember(let name): .remove(name: name)
        case .replaceMember(let name, let other): .replace(name: name, by: other)
        case .setMember(let name, let settings): .set(name: name, settings.change)
        case .drain(let name): .drain(name: name ?? here)
        case .undrain(let name): .undrain(name: name ?? here)
        case .pause(let milliseconds): .pause(milliseconds: milliseconds)
        case .resume: .resume
        case .set(let settings): .settings(settings.values)
        }
    }
}

extension MemberSettings {
    fileprivate var change: MemberChange {
        MemberChange(
            role: role?.ofMember,
            priority: priority,
            addresses: addresses,
            labels: labels?.pairs.map { Election.Label(key: $0.key, value: $0.value) },
            labelKeys: labelKeys ?? []
        )
    }
}

extension MemberRole {
    fileprivate var ofMember: Election.Role {
        switch self {
        case .voter: .voter
        case .observer: .observer
        case .witness: .witness
        }
    }
}

// Values in commands follow the rules of electd.conf. The replica checks their number and length.

extension Change {
    func objection(among members: [Control.Member]) -> String? {
        switch self {
        case .addMember(let name, _), .removeMember(let name): HostName.objection(to: name)
        case .replaceMember(let name, let other):
            HostName.objection(to: name) ?? HostName.objection(to: other)
        case .setMember(let name, let settings):
            HostName.objection(to: name) ?? settings.objection(for: name, among: members)
        case .drain(let name), .undrain(let name): name.flatMap(HostName.objection(to:))
        case .pause, .resume, .set: nil
        }
    }
}

extension MemberSettings {
    fileprivate func objection(for name: String, among members: [Control.Member]) -> String? {
        for text in addresses ?? [] {
            let address: Endpoint
            do { address = try Endpoint(text) } catch { return error.description }
            if let objection = address.objection { return objection }
            for other in members where other.name != name {
                if other.addresses.contains(where: {
                    (try? Endpoint($0))?.isSame(as: address) ?? false
                }) {
                    return "\(other.name) has \(address) already; name an address of \(name)"
                }
            }
        }
        for label in labels?.pairs ?? [] {
            let objection = Configuration.Label(key: label.key, value: label.value).objection
            if let objection { return objection }
        }
        return nil
    }
}
