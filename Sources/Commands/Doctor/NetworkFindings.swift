// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Glibc
import JobRules
import JobTypes
import Linux
import SystemPackage

/// The members' addresses, and how they compare with this host's interfaces and resolver.
struct AddressSnapshot {
    var members: [Member]
    var selfName: String
    var configured: [String]
    var unknown: [String] = []
    var unbindable: [(address: String, reason: String)] = []
    var listen: [String]
    var outdated: [String] = []
    /// The addresses of this member that no interface has, without their ports.
    var absent: [String] = []
    /// The virtual IPs that are on this host although it does not lead.
    var virtualIPs: [InterfaceAddress] = []

    func examined() -> Examination {
        let summary =
            listen.isEmpty
            ? "checked for \(counted(members.count, "member"))"
            : "listening on \(listen.joined(separator: " "))"
        return Examination("addresses", summary: summary, ownFindings + memberFindings)
    }

    private var ownFindings: [Problem] {
        var findings: [Problem] = []
        for (address, reason) in unbindable {
            findings.addFault(
                .addressUnbindable,
                "electd cannot listen on \(address): \(reason)",
                remedy:
                    "run 'ss -ulpn' to see which program uses it, and 'ip address' for the addresses of this host"
            )
        }
        for address in outdated {
            findings.addFault(
                .addressOutdated,
                "the cluster has the address \(address) for this host, but electd does not listen there",
                remedy: advice(toSetAddressOf: selfName)
                    + ", or add 'Listen=\(address)' to [Node] and restart electd"
            )
        }
        for host in absent {
            findings.addRemark(
                .addressAbsent,
                "the cluster has the address \(host) for this host, but no interface has it",
                remedy:
                    "unless a router forwards it (NAT), run \(command: "electctl set \(selfName) address=HOST:PORT")"
            )
        }
        for stray in virtualIPs {
            findings.addFault(
                .addressFloating,
                "the virtual IP \(stray.address.host) is on \(stray.interface) although this host does not lead, so "
                    + "clients may reach the wrong host",
                remedy:
                    "take it out of keepalived or the network configuration, then remove it with 'ip address delete'"
            )
        }
        return findings
    }

    private var memberFindings: [Problem] {
        var findings: [Problem] = []
        // Loopback addresses are fine if all members use them, as in a test on one machine.
        let isOneMachine = members.allSatisfy { $0.addresses.allSatisfy(isLoopback) }
        for member in members {
            if member.addresses.isEmpty, members.count > 1 {
                findings.addFault(
                    .addressNone,
                    "\(member.name) has no address, so other hosts cannot contact it",
                    remedy: advice(toSetAddressOf: member.name)
                )
            }
            for address in member.addresses {
                if unknown.contains(address) {
                    let fault = Problem.fault(
                        .addressUnknown,
                        "this host cannot resolve \(address), the address of \(member.name)",
                        remedy:
                            "add \(address) to DNS or /etc/hosts here, or set a numeric address with \(command: "electctl set")"
                    )
                    findings.append(fault.excused(ifScaledIn: member))
                } else if !isOneMachine, isLoopback(address) {
                    findings.addFault(
                        .addressLoopback,
                        "\(member.name) has the loopback address \(address), which no other host can reach",
                        remedy: advice(toSetAddressOf: member.name)
                    )
                }
            }
        }
        if let own = members.first(where: { $0.name == selfName }), !configured.isEmpty,
            Set(own.addresses) != Set(configured)
        {
            findings.addRemark(
                .addressDifferent,
                "Address= is \(configured.joined(separator: " ")), but the cluster uses "
                    + own.addresses.joined(separator: " "),
                remedy:
                    "if the file is right, run \(command: "electctl set \(selfName) address=\(configured.joined(separator: ","))")"
            )
        }
        return findings
    }

    private func advice(toSetAddressOf member: String) -> String {
        "run \(command: "electctl set \(member) address=HOST:PORT") with an address that all members can reach"
    }

    private func isLoopback(_ address: String) -> Bool {
        address.hasPrefix("127.") || address.hasPrefix("[::1]") || address.hasPrefix("localhost:")
    }

    /// Finds the members' host names that do not resolve. It uses getent(1), because electctl is
    /// linked statically and has no resolver.
    mutating func lookUpNames() {
        for address in members.flatMap(\.addresses) {
            guard let endpoint = try? Endpoint(address), endpoint.socketAddress == nil else {
                continue
            }
            let isKnown = HostProbe.program("getent", "ahosts", endpoint.host) != nil
            if !isKnown { unknown.append(address) }
        }
    }

    mutating func findAbsentAddresses() {
        let own = members.first { $0.name == selfName }?.addresses ?? []
        absent = own.filter { !outdated.contains($0) }.compactMap { try? Endpoint($0).host }
            .filter(InterfaceAddress.isAbsent)
    }

    /// Looks for the addresses of the leader units `electd-address@ADDRESS-PREFIX.service`.
    mutating func findVirtualIPs(runtime: String?) {
        // If another daemon uses the standard directory, the units belong to that daemon's cluster.
        let standard = Instance.current.runtimeDirectory
        if let runtime, runtime != standard,
            FileSystem.exists(RuntimeFile.status.path(in: standard))
        {
            return
        }
        let target = Instance.current.target(.leader)
        // The links can be read without systemd, but only systemd knows the target's own Wants=.
        let links = ["/etc", "/run"].flatMap {
            (try? FileSystem.entries(of: "\($0)/systemd/system/\(target).wants")) ?? []
        }
        let wanted = links + (HostProbe.property("Wants", of: target.text) ?? [])
        let enabled = wanted.compactMap { UnitName($0).virtualIP }
            .compactMap { SocketAddress(numericHost: $0, port: 0) }
        // Servers behind a load balancer keep its address on `lo`, where it is not announced.
        virtualIPs = ((try? InterfaceAddress.all()) ?? []).filter {
            $0.interface != "lo" && enabled.contains(where: $0.has)
        }
    }

    mutating func tryListening(on endpoints: [Endpoint]) {
        for endpoint in endpoints {
            guard let address = endpoint.socketAddress else {
                // The address itself is valid, so its zone must be wrong.
                unbindable.append((endpoint.description, "this host has no such interface"))
                continue
            }
            do throws(SystemError) {
                let socket = try UDPSocket(bind: address)
                _ = socket.local
            } catch {
                let hasNoIPv6 = error.errno == .addressFamilyNotSupported
                if hasNoIPv6, endpoints.count > 1 { continue }
                unbindable.append((endpoint.description, "\(error.errno)"))
            }
        }
    }
}

extension Setup {
    /// This host's addresses in the cluster at which electd no longer listens.
    var outdated: [String] {
        let sockets = listen.compactMap { try? Endpoint($0) }
        return own.filter { !$0.heard }.map(\.address).filter { text in
            guard let address = try? Endpoint(text) else { return false }
            return !sockets.receives(at: address)
        }
    }
}

extension MeasuredHost {
    /// Whether the path to this member loses so many packets that a whole series of probes may go
    /// unanswered by chance. Such a silence says nothing about a firewall or the MTU.
    fileprivate func lossExplainsSilence() -> Bool {
        (addresses ?? []).contains { path in
            pow(Double(path.lossPercent ?? 0) / 100, Double(path.probes ?? 1)) > 1e-6
        }
    }
}

/// The results of probing all network paths, and the firewall rules that may explain a failure.
struct PathSnapshot {
    var selfName: String
    var hosts: [MeasuredHost]
    var lease: UInt64
    var members: [Member] = []
    var withOtherKey: [String] = []
    var stopped: [String] = []
    var keptByRecovery: [String] = []
    /// The members whose disks the diagnosis already reports.
    var unwritable: [String] = []
    var own: [OwnAddress] = []
    var port: UInt16
    /// Runs nft(8) with these arguments. A large ruleset is slow to read, so only a failure asks for it.
    var nft: ([String]) -> String? = { _ in nil }

    func examined() -> Examination {
        let answering = hosts.filter(\.answered)
        let silent = hosts.filter { !$0.answered }.map(\.name).filter { name in
            let isAlive = members.contains { $0.name == name && $0.condition.answers }
            return !(isAlive && answering.contains { $0.lossExplainsSilence() })
        }
        var findings = explainUnreachable(silent)
        let clear = answering.filter { !$0.lossExplainsSilence() }.map(\.name)
        for host in answering where host.name != selfName {
            let reached = host.ways.map(\.to) + [host.name]
            for other in clear where clear.contains(host.name) && !reached.contains(other) {
                findings.addFault(
                    .wayParted,
                    "\(other) does not answer \(host.name)",
                    remedy:
                        "allow UDP between \(host.name) and \(other), in both directions; run \(command: "electctl doctor") on \(other)"
                )
            }
        }
        findings += answering.flatMap(reception) + answering.flatMap(Self.loss)
        let paths = answering.flatMap { host in host.ways.map { (host.name, $0) } }
        for (from, path) in paths where path.roundTrip > lease * 1_000_000 / 5 {
            findings.addFault(
                .wayLong,
                "the round trip from \(from) to \(path.to) takes \(roundedText(nanoseconds: path.roundTrip)), "
                    + "more than a fifth of the lease of \(exactText(milliseconds: lease)), so renewals "
                    + "may come too late",
                remedy:
                    "run \(command: "electctl set lease=\(max(1, path.roundTrip * 10 / 1_000_000))ms") or longer, or find out why the "
                    + "network is slow"
            )
        }
        return Examination("ways", summary: Self.summary(paths.map(\.1.roundTrip)), findings)
    }

    private static func loss(to host: MeasuredHost) -> [Problem] {
        (host.addresses ?? []).compactMap { path in
            guard let percent = path.lossPercent, percent > 0 else { return nil }
            return Problem.remark(
                .wayLossy,
                "packet loss between this host and \(host.name) at \(path.address): about "
                    + "\(percent)% of the round trips fail",
                remedy:
                    "look for an overloaded or faulty link with 'ip -s link' and 'mtr'; electd resends "
                    + "what is lost, but heavy loss can cause a failover"
            )
        }
    }

    /// Returns findings about the probes and decrees that do not reach a member that answers.
    private func reception(of host: MeasuredHost) -> [Problem] {
        let name = host.name
        let paths: [MeasuredAddress] = host.lossExplainsSilence() ? [] : host.addresses ?? []
        var findings = paths.filter { !$0.answersFullSize }.map { path in
            guard path.answers else {
                // An address that has never answered is only a remark, because it may be in a
                // network to which this host does not belong.
                return Problem(
                    code: FaultCode.wayDeadAddress.rawValue,
                    isFault: path.hasAnswered,
                    "\(name) \(path.hasAnswered ? "no longer answers" : "does not answer") this host at "
                        + "\(path.address), only at another address",
                    remedy:
                        "repair that network, or remove the address with \(command: "electctl set \(name) address=…")"
                )
            }
            return Problem.fault(
                .wayNarrow,
                "the network path to \(name) at \(path.address) drops large packets, so changes to "
                    + "the cluster may not arrive; often a tunnel has a smaller MTU than its interface "
                    + "claims",
                remedy:
                    "give that path an MTU of at least 1280, or allow the ICMP messages that report "
                    + "its MTU; 'tracepath' shows the MTU"
            )
        }
        if host.canWrite == false, !unwritable.contains(name) {
            findings.addFault(
                .slowDisk,
                "a test write on \(name) has failed or taken over a second, so it may be unable to vote "
                    + "or to lead",
                remedy: "check the disk of its state directory, and whether its /run is full"
            )
        }
        if let decree = host.missingDecree {
            findings.addFault(
                .wayBehind,
                "\(name) answers, but cannot vote until it has received and stored the latest "
                    + "cluster state (decree \(decree))",
                remedy: "check the network path to \(name), and its disk; on a slow network, fewer "
                    + "labels help, because they are part of the cluster state"
            )
        }
        return findings
    }

    private static func summary(_ trips: [UInt64]) -> String {
        guard let shortest = trips.min(), let longest = trips.max() else {
            return "no other member answers"
        }
        return
            "\(counted(trips.count, "network path")), with round trips of "
            + "\(roundedText(nanoseconds: shortest)) to "
            + roundedText(nanoseconds: longest)
    }

    /// Explains why members do not answer. The cause may be on this host, such as its firewall.
    private func explainUnreachable(_ silent: [String]) -> [Problem] {
        if silent.isEmpty, own.allSatisfy(\.heard), withOtherKey.isEmpty { return [] }
        let firewall = Firewall(asking: nft)
        let unheard = own.filter { !$0.heard }.map {
            Problem.fault(
                .wayDeaf,
                "this host does not receive packets sent to its address \($0.address), not even its "
                    + "own",
                remedy:
                    "allow UDP to that port; 'nft list ruleset' shows the rules of this host's firewall"
            )
        }
        if !unheard.isEmpty {
            let addresses: [SocketAddress] = own.filter { !$0.heard }.compactMap {
                try? Endpoint($0.address).socketAddress
            }
            let rule = firewall.rule(droppingAllLike: addresses, port: port)
            return unheard + (rule.map { [dropped(from: "every host", by: $0)] } ?? [])
        }
        // If this host is the one with the wrong key, only the leader keeps contacting it.
        let isLockedOut = !withOtherKey.isEmpty && silent.count == hosts.count - 1
        return (isLockedOut ? withOtherKey : silent).map { name in
            let member: Member? = members.first { $0.name == name }
            return explainSilence(of: name, at: member?.addresses ?? [], firewall)
                .excused(ifScaledIn: member)
        }
    }

    private func explainSilence(of name: String, at addresses: [String], _ firewall: Firewall)
        -> Problem
    {
        if withOtherKey.contains(name) {
            let message = "\(name) does not answer this host, because their cluster keys differ"
            return .fault(.waySilent, message, remedy: Problem.otherKeyRemedy)
        }
        let rule = addresses.lazy.compactMap { address in
            let source = try? Endpoint(address).socketAddress
            return source.flatMap { firewall.rule(dropping: $0, port: port) }
        }.first
        if let rule { return dropped(from: name, by: rule) }
        if stopped.contains(name) {
            let message: String = "\(name) does not answer, because electd was stopped there"
            return .fault(.waySilent, message, remedy: Problem.startRemedy(name))
        }
        var remedy: String =
            "run \(command: "electctl doctor") on \(name); if electd runs there, check that the firewalls "
            + "in between allow UDP, and search \(command: "journalctl -u electd") for another cluster key"
        if keptByRecovery.contains(name) {
            remedy =
                "if \(name) has not joined since the recovery, run \(command: "electctl token") here and "
                + "\(command: "electctl join") there; otherwise \(remedy)"
        }
        return .fault(.waySilent, "\(name) does not answer this host", remedy: remedy)
    }

    /// Names the rules of this host's firewall that keep it from joining. Members do not answer the
    /// probes of such a host, so its status must tell whose reply is missing.
    ///
    /// - Parameter join: the addresses of `Join=`.
    func explainFailedJoin(_ status: Status, at join: [Endpoint]) -> [Problem] {
        let awaited: [Endpoint]
        switch status.noLeaderCause {
        case .noDecree, .genesis: awaited = join
        case .notMember:
            let leader: Member? = members.first { $0.leader && $0.name != selfName }
            guard let leader, !leader.reachable else { return [] }
            awaited = leader.addresses.compactMap { try? Endpoint($0) }
        default: return []
        }
        let firewall = Firewall(asking: nft)
        // If the members are known only by name, this host's addresses show the cluster's family.
        let numeric: [SocketAddress] = awaited.compactMap(\.socketAddress)
        let local: [SocketAddress] = own.compactMap { try? Endpoint($0.address).socketAddress }
        if let rule = firewall.rule(droppingAllLike: numeric.isEmpty ? local : numeric, port: port)
        {
            return [dropped(from: "every host", by: rule)]
        }
        return awaited.compactMap { sender in
            sender.socketAddress.flatMap { firewall.rule(dropping: $0, port: port) }
                .map { dropped(from: sender.host, by: $0) }
        }
    }

    private func dropped(from sender: String, by rule: String) -> Problem {
        .fault(
            .firewall,
            "the firewall of this host drops what \(sender) sends to UDP port \(port): \(rule)",
            remedy: "allow UDP port \(port) from the other members"
        )
    }
}

extension Problem {
    /// Turns a fault into a remark if it concerns an ephemeral observer that the cluster has marked as
    /// down. Autoscaling removes such hosts all the time, and that must not fail a monitoring check.
    fileprivate func excused(ifScaledIn member: Member?) -> Problem {
        guard let member, member.role == .observer, case .down = member.condition,
            member.labels[ForgetAfter.label].flatMap(ForgetAfter.time) != nil
        else { return self }
        let advice: String = "do nothing if this ephemeral observer was shut down on purpose"
        return Problem(
            code: code,
            isFault: false,
            message,
            remedy: "\(advice); otherwise \(remedy)"
        )
    }
}
