// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Election
import Linux

extension ControlServer {
    private static let keyProbeTime = TimeSpan.seconds(1)

    func begin(_ call: Call, of connection: ClientConnection) {
        let now = Instant.now()
        connection.isOneway = call.oneway
        switch call.request {
        case .getLeader:
            send(host.leaderBytes(at: now), to: connection)
        case .getStatus:
            send(StatusReply(status: host.status(at: now)).reply(), to: connection)
        case .waitLeader(let wait):
            begin(wait, of: connection, at: now)
        case .watch:
            connection.waitsFor = .events
            send(snapshot(at: now), to: connection)
        case .hold:
            hold(on: connection)
        case .keepHold:
            keepHold(on: connection, at: now)
        case .holdAddress(let address):
            holdAddress(address, of: connection)
        case .setReady(let report):
            setReady(report, of: connection)
        case .transfer(let request):
            guard allows(connection, unless: request.to.flatMap(HostName.objection)) else { return }
            begin(.transfer(to: request.to), timeout: request.timeoutMilliseconds, of: connection)
        case .change(let request):
            let status = host.status(at: now)
            guard allows(connection, unless: request.change.objection(in: status)) else { return }
            let command = request.change.command(here: host.name)
            begin(
                command,
                force: request.force,
                timeout: request.timeoutMilliseconds,
                of: connection
            )
        case .getHistory(let limit):
            send(host.historyBytes(limit: Int(clamping: limit ?? .max)), to: connection)
        case .listMembers:
            send(host.members(at: now).reply(), to: connection)
        case .getTiming:
            send(host.timing(at: now).reply(), to: connection)
        case .getMetrics:
            send(MetricsReply(text: host.metrics(at: now)).reply(), to: connection)
        case .measure:
            connection.waitsFor = .measurement(until: host.beginMeasuring(at: now)) {
                [unowned host] in
                host.measured(at: .now()).reply()
            }
        case .rotateKey(let request):
            guard allows(connection) else { return }
            do throws(ControlError) {
                let reply = try host.rotateKey(request)
                if reply.without.isEmpty { return send(reply.reply(), to: connection) }
                // Delay the reply, so that handshakes can show which members already have the key.
                connection.waitsFor = .measurement(until: now + Self.keyProbeTime) {
                    [unowned host] in
                    let without = host.status(at: .now()).withoutNewKey
                    return RotateKeyReply(isChange: reply.isChange, without: without).reply()
                }
            } catch {
                send(error.reply(), to: connection)
            }
        case .getInfo:
            send(ServiceInfo().reply(), to: connection)
        case .getInterfaceDescription(let name):
            let reply =
                Interface(rawValue: name).map { InterfaceDescription($0).reply() }
                ?? ControlError.interfaceNotFound(name).reply()
            send(reply, to: connection)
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

    /// Returns whether the caller may make this change. If it lacks permission, or there is an
    /// `objection`, this also sends the error reply.
    func allows(_ connection: ClientConnection, unless objection: String? = nil) -> Bool {
        let denied = ControlError.permissionDenied(
            "only root and members of the group \(AdminRights.groupName) may change anything: "
                + "use sudo, or \(command: "usermod -aG \(AdminRights.groupName) USER") and log in again"
        )
        let error = mayChange(connection.stream) ? objection.map { .refused($0) } : denied
        if let error { send(error.reply(), to: connection) }
        return error == nil
    }

    func answerChanged() {
        for connection in connections {
            replyIfDecided(of: connection)
            replyIfLeaderMatches(of: connection)
        }
    }

    /// The deadline of a call; nil if its timeout is missing or 0, which means to wait forever.
    func timeLimit(_ milliseconds: UInt64?, from now: Instant) -> Instant? {
        milliseconds.flatMap { $0 > 0 ? now + .milliseconds($0) : nil }
    }
}

extension Change {
    /// Converts the request to the replica's command. `here` is this host's name, which drain and
    /// undrain use by default.
    func command(here: String) -> Command {
        switch self {
        case .addMember(let name, let role): .admit(name: name, role: role.electionRole)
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
            role: role?.electionRole,
            priority: priority,
            addresses: addresses,
            labels: labels?.pairs.map { Election.Label(key: $0.key, value: $0.value) },
            labelKeys: labelKeys ?? []
        )
    }
}

extension MemberRole {
    var electionRole: VotingRole {
        switch self {
        case .voter: .voter
        case .observer: .observer
        case .witness: .witness
        }
    }
}

// Values in commands follow the rules of electd.conf. The replica checks their number and length.

extension Change {
    func objection(in status: Status) -> String? {
        switch self {
        case .addMember(let name, _), .removeMember(let name): HostName.objection(to: name)
        case .replaceMember(let name, let other):
            HostName.objection(to: name) ?? HostName.objection(to: other)
        case .setMember(let name, let settings):
            HostName.objection(to: name) ?? settings.objection(for: name, among: status.members)
                ?? settings.objectionToEphemeralHolder(name, in: status)
        case .drain(let name), .undrain(let name): name.flatMap(HostName.objection(to:))
        case .pause, .resume, .set: nil
        }
    }
}

extension MemberSettings {
    fileprivate func objection(for name: String, among members: [Member]) -> String? {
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
        let old: Labels? = members.first { $0.name == name }?.labels
        for label in labels?.pairs ?? [] where old?[label.key] != label.value {
            if let objection = label.objectionAsNew { return objection }
        }
        return nil
    }
}
