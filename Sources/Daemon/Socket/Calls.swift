// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Control
internal import ElectTypes
internal import Election
internal import Linux
internal import Paxos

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
            if wait.isSatisfied(by: host.leader(at: now), now: UInt64(now)) {
                say(host.leaderBytes(at: now), to: connection)
            } else {
                connection.waitsFor = .leader(wait, until: until)
            }
        case .watch:
            connection.waitsFor = .events
            say(snapshot(at: now), to: connection)
        case .hold:
            connection.waitsFor = .hold(.waiting)
            updateHolds(at: now)
        case .transfer(let transfer):
            begin(
                .transfer(to: transfer.to),
                objection: transfer.objection,
                .transfer(from: host.leader(at: now).leader ?? ""),
                of: connection,
                until: deadline(transfer.timeoutMilliseconds, from: now)
            )
        case .change(let asked):
            begin(
                asked.change.command(here: host.name),
                force: asked.force,
                objection: asked.change.objection
                    ?? asked.change.objection(among: host.status(at: now).members),
                .change,
                of: connection,
                until: deadline(asked.timeoutMilliseconds, from: now)
            )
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
            guard mayChange(connection.stream) else { return refuseChange(to: connection) }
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

    private func begin(
        _ command: Command,
        force: Bool = false,
        objection: String?,
        _ asked: Connection.CommandReply,
        of connection: Connection,
        until: Instant?
    ) {
        guard mayChange(connection.stream) else { return refuseChange(to: connection) }
        if let objection {
            return say(ControlError.refused(objection).reply(), to: connection)
        }
        let order = Ask(id: host.makeRequestID(), command: command, force: force)
        connection.waitsFor = .outcome(order, asked, until: until)
        host.ask(order)
    }

    func refuseChange(to connection: Connection) {
        let text = """
            only root and members of the group \(AdminRights.groupName) may change anything: \
            use sudo, or have yourself added to that group
            """
        say(ControlError.permissionDenied(text).reply(), to: connection)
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

    /// The ID stays the same, so a leader that has already executed the command replies with the
    /// result.
    private func askAgain(
        _ order: Ask,
        _ asked: Connection.CommandReply,
        until: Instant?,
        of connection: Connection
    ) {
        let leader = host.leader(at: .now())
        guard leader.role != .unsure else { return }
        var asked = asked
        if case .transfer = asked { asked = .transfer(from: leader.leader ?? "") }
        connection.waitsFor = .outcome(order, asked, until: until)
        host.ask(order)
    }

    func answerChanged() {
        updateHolds(at: .now())
        for connection in connections {
            if case .decree(let slot, let asked, _) = connection.waitsFor {
                finish(connection, asked, whenHere: slot)
            }
            if case .postponed(let order, let asked, let until, _) = connection.waitsFor {
                askAgain(order, asked, until: until, of: connection)
            }
            guard case .leader(let wait, _) = connection.waitsFor else { continue }
            let now = Instant.now()
            guard wait.isSatisfied(by: host.leader(at: now), now: UInt64(now)) else { continue }
            finish(connection, host.leaderBytes(at: now))
        }
    }

    func answered(_ id: RequestID, _ outcome: Outcome) {
        for connection in connections {
            guard case .outcome(let order, let asked, let until) = connection.waitsFor,
                order.id == id
            else { continue }
            switch outcome {
            case .done(let slot):
                connection.waitsFor = .decree(slot, asked, until: until)
                finish(connection, asked, whenHere: slot)
            case .refused(let why): finish(connection, ControlError.refused(why).reply())
            case .postponed(let why):
                guard until != nil else {
                    finish(connection, ControlError.refused(why).reply())
                    continue
                }
                // Use a new ID: the leader replies to the old one as it did before.
                var next = order
                next.id = host.makeRequestID()
                connection.waitsFor = .postponed(next, asked, until: until, refusal: why)
            case .noLeader:
                if let obstacle = lastingObstacle() {
                    finish(connection, obstacle.reply())
                } else {
                    connection.waitsFor = .postponed(order, asked, until: until, refusal: nil)
                }
            }
        }
    }

    /// The leader has executed the command. The reply waits until this host has the decree too.
    private func finish(
        _ connection: Connection,
        _ asked: Connection.CommandReply,
        whenHere slot: Slot
    ) {
        let status = host.status(at: .now())
        let epoch = status.answer.epoch
        guard status.answer.decree >= slot else { return }
        switch asked {
        case .transfer(let from):
            let to = status.members.first { $0.leader }?.name ?? ""
            finish(connection, TransferReply(from: from, to: to, epoch: epoch).reply())
        case .change:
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
    var objection: String? {
        switch self {
        case .addMember(let name, _), .removeMember(let name): HostName.objection(to: name)
        case .replaceMember(let name, let other):
            HostName.objection(to: name) ?? HostName.objection(to: other)
        case .setMember(let name, let settings):
            HostName.objection(to: name) ?? settings.objection
        case .drain(let name), .undrain(let name): name.flatMap(HostName.objection(to:))
        case .pause, .resume, .set: nil
        }
    }
}

extension Change {
    /// Another member may already have one of the addresses.
    func objection(among members: [Control.Member]) -> String? {
        guard case .setMember(let name, let settings) = self else { return nil }
        for address in (settings.addresses ?? []).compactMap({ try? Endpoint($0) }) {
            let owner = members.first { member in
                member.name != name
                    && member.addresses.contains {
                        (try? Endpoint($0))?.isSame(as: address) ?? false
                    }
            }
            if let owner {
                return "\(owner.name) has \(address) already; name an address of \(name)"
            }
        }
        return nil
    }
}

extension Transfer {
    var objection: String? { to.flatMap(HostName.objection(to:)) }
}

extension MemberSettings {
    fileprivate var objection: String? {
        for address in addresses ?? [] {
            do throws(EndpointError) {
                if let objection = try Endpoint(address).objection { return objection }
            } catch {
                return error.description
            }
        }
        for label in labels?.pairs ?? [] {
            let objection = Configuration.Label(key: label.key, value: label.value).objection
            if let objection { return objection }
        }
        return nil
    }
}
