// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import JobRules
import Linux
import SystemPackage

/// An address that other hosts cannot use, or that is on the wrong host.
enum AddressFinding: Finding, Equatable {
    case unknown(member: String, address: String)
    case loopback(member: String, address: String)
    case none(member: String)
    case different(member: String, file: [String], agreed: [String])
    case unbindable(address: String, reason: String)
    case outdated(member: String, address: String)
    case absent(member: String, host: String)
    case strayVirtualIP(host: String, interface: String)

    var code: String {
        switch self {
        case .unknown: "address-unknown"
        case .loopback: "address-loopback"
        case .none: "address-none"
        case .different: "address-different"
        case .unbindable: "address-unbindable"
        case .outdated: "address-outdated"
        case .absent: "address-absent"
        case .strayVirtualIP: "address-floating"
        }
    }

    var isFault: Bool {
        switch self {
        case .different, .absent: false
        default: true
        }
    }

    var message: String {
        switch self {
        case .unknown(let member, let address):
            "this host cannot resolve \(address), the address of \(member)"
        case .loopback(let member, let address):
            "\(member) has the loopback address \(address), which no other host can reach"
        case .none(let member): "\(member) has no address, so other hosts cannot contact it"
        case .different(_, let file, let agreed):
            "Address= is \(file.joined(separator: " ")), but the cluster uses "
                + "\(agreed.joined(separator: " "))"
        case .unbindable(let address, let reason):
            "electd cannot listen on \(address): \(reason)"
        case .outdated(_, let address):
            "the cluster has the address \(address) for this host, but electd does not listen there"
        case .absent(_, let host):
            "the cluster has the address \(host) for this host, but no interface has it"
        case .strayVirtualIP(let host, let interface):
            "the virtual IP \(host) is on \(interface) although this host does not lead, so "
                + "clients may reach the wrong host"
        }
    }

    var remedy: String {
        switch self {
        case .unknown(_, let address):
            "add \(address) to DNS or /etc/hosts here, or set a numeric address with 'electctl set'"
        case .loopback(let member, _), .none(let member), .outdated(let member, _):
            "run 'electctl set \(member) address=HOST:PORT' with an address that all members can reach"
        case .different(let member, let file, _):
            "if the file is right, run 'electctl set \(member) address=\(file.joined(separator: ","))'"
        case .absent(let member, _):
            "unless a router forwards it (NAT), run 'electctl set \(member) address=HOST:PORT'"
        case .strayVirtualIP:
            "take it out of keepalived or the network configuration, then remove it with 'ip address delete'"
        case .unbindable:
            "run 'ss -ulpn' to see which program uses it, and 'ip address' for the addresses of this host"
        }
    }
}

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
        var findings: [AddressFinding] = unbindable.map {
            .unbindable(address: $0.address, reason: $0.reason)
        }
        findings += outdated.map { .outdated(member: selfName, address: $0) }
        findings += absent.map { .absent(member: selfName, host: $0) }
        findings += virtualIPs.map {
            .strayVirtualIP(host: $0.address.host, interface: $0.interface)
        }
        // Loopback addresses are fine if all members use them, as in a test on one machine.
        let isOneMachine = members.allSatisfy { $0.addresses.allSatisfy(isLoopback) }
        for member in members {
            if member.addresses.isEmpty, members.count > 1 {
                findings.append(.none(member: member.name))
            }
            for address in member.addresses {
                if unknown.contains(address) {
                    findings.append(.unknown(member: member.name, address: address))
                } else if !isOneMachine, isLoopback(address) {
                    findings.append(.loopback(member: member.name, address: address))
                }
            }
        }
        if let own = members.first(where: { $0.name == selfName }), !configured.isEmpty,
            Set(own.addresses) != Set(configured)
        {
            findings.append(.different(member: selfName, file: configured, agreed: own.addresses))
        }
        let summary =
            listen.isEmpty
            ? "checked for \(counted(members.count, "member"))"
            : "listening on \(listen.joined(separator: " "))"
        return Examination("addresses", summary: summary, findings)
    }

    private func isLoopback(_ address: String) -> Bool {
        address.hasPrefix("127.") || address.hasPrefix("[::1]") || address.hasPrefix("localhost:")
    }

    /// Finds the members' host names that do not resolve. It uses getent(1), because electctl is
    /// linked statically and has no resolver.
    mutating func lookUpNames() {
        for address in members.flatMap(\.addresses) {
            guard let endpoint = try? Endpoint(address),
                SocketAddress(numericHost: endpoint.host, port: 1) == nil
            else { continue }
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
            guard let address = SocketAddress(numericHost: endpoint.host, port: endpoint.port)
            else {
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
            return !sockets.contains {
                $0.port == address.port && [address.host, "0.0.0.0", "::"].contains($0.host)
            }
        }
    }
}

/// A network path between two members that is broken, slow or filtered.
enum PathFinding: Finding, Equatable {
    case silent(String)
    case partitioned(from: String, to: String)
    case slow(from: String, to: String, trip: UInt64, lease: UInt64)
    /// Datagrams that this host sends to its own address do not arrive.
    case notReceiving(address: String)
    case firewall(port: UInt16, members: [String], rule: String)
    /// A member answers, but not at this address.
    case deadAddress(member: String, address: String, hasAnswered: Bool)
    case lowMTU(member: String, address: String)
    case behind(member: String, decree: UInt64)

    var code: String {
        switch self {
        case .silent: "way-silent"
        case .partitioned: "way-parted"
        case .slow: "way-long"
        case .notReceiving: "way-deaf"
        case .firewall: "firewall"
        case .deadAddress: "way-dead-address"
        case .lowMTU: "way-narrow"
        case .behind: "way-behind"
        }
    }

    /// An address that has never answered is only a remark, because it may be in a network to which
    /// this host does not belong.
    var isFault: Bool {
        if case .deadAddress(_, _, let hasAnswered) = self { hasAnswered } else { true }
    }

    var message: String {
        switch self {
        case .silent(let name): "\(name) does not answer this host"
        case .partitioned(let from, let to): "\(to) does not answer \(from)"
        case .slow(let from, let to, let trip, let lease):
            "the round trip from \(from) to \(to) takes \(roundedText(nanoseconds: trip)), "
                + "more than a fifth of the lease of \(exactText(milliseconds: lease)), so renewals "
                + "may come too late"
        case .notReceiving(let address):
            "this host does not receive packets sent to its address \(address), not even its "
                + "own"
        case .firewall(let port, let members, let rule):
            "the firewall of this host drops what \(members.joined(separator: ", ")) sends to UDP port "
                + "\(port): \(rule)"
        case .deadAddress(let member, let address, let hasAnswered):
            "\(member) \(hasAnswered ? "no longer answers" : "does not answer") this host at "
                + "\(address), only at another address"
        case .lowMTU(let member, let address):
            "the network path to \(member) at \(address) drops large packets, so changes to "
                + "the cluster may not arrive; often a tunnel has a smaller MTU than its interface "
                + "claims"
        case .behind(let member, let decree):
            "\(member) answers, but cannot vote until it has received and stored the latest "
                + "cluster state (decree \(decree))"
        }
    }

    var remedy: String {
        switch self {
        case .silent(let name):
            "run 'electctl doctor' on \(name); if electd runs there, check that the firewalls "
                + "in between allow UDP, and search 'journalctl -u electd' for another cluster key"
        case .partitioned(let from, let to):
            "allow UDP between \(from) and \(to), in both directions; run 'electctl doctor' on \(to)"
        case .slow(_, _, let trip, _):
            "run 'electctl set lease=\(max(1, trip * 10 / 1_000_000))ms' or longer, or find out why the "
                + "network is slow"
        case .notReceiving:
            "allow UDP to that port; 'nft list ruleset' shows the rules of this host's firewall"
        case .firewall(let port, _, _): "allow UDP port \(port) from the other members"
        case .deadAddress(let member, _, _):
            "repair that network, or remove the address with 'electctl set \(member) address=…'"
        case .lowMTU:
            "give that path an MTU of at least 1280, or allow the ICMP messages that report "
                + "its MTU; 'tracepath' shows the MTU"
        case .behind(let member, _):
            "check the network path to \(member), and its disk; on a slow network, fewer "
                + "labels help, because they are part of the cluster state"
        }
    }
}

/// The results of probing all network paths, and the firewall rules that may explain a failure.
struct PathSnapshot {
    var selfName: String
    var hosts: [MeasuredHost]
    var lease: UInt64
    var members: [Member] = []
    var own: [OwnAddress] = []
    var port: UInt16
    var rules: String?

    func examined() -> Examination {
        var findings: [PathFinding] = []
        let answering = hosts.filter(\.answered)
        findings += explainUnreachable(hosts.filter { !$0.answered }.map(\.name))
        for host in answering where host.name != selfName {
            for other in answering where other.name != host.name {
                if !host.ways.contains(where: { $0.to == other.name }) {
                    findings.append(.partitioned(from: host.name, to: other.name))
                }
            }
        }
        findings += answering.flatMap(Self.reception)
        let paths = answering.flatMap { host in host.ways.map { (host.name, $0) } }
        for (from, path) in paths where path.roundTrip > lease * 1_000_000 / 5 {
            let trip = path.roundTrip
            findings.append(.slow(from: from, to: path.to, trip: trip, lease: lease))
        }
        return Examination("ways", summary: Self.summary(paths.map(\.1.roundTrip)), findings)
    }

    /// Returns findings about the probes and decrees that do not reach a member that answers.
    private static func reception(of host: MeasuredHost) -> [PathFinding] {
        let findings = (host.addresses ?? []).filter { !$0.answersFullSize }.map { one in
            one.answers
                ? PathFinding.lowMTU(member: host.name, address: one.address)
                : .deadAddress(
                    member: host.name,
                    address: one.address,
                    hasAnswered: one.hasAnswered
                )
        }
        return findings
            + (host.missingDecree.map { [.behind(member: host.name, decree: $0)] } ?? [])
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
    private func explainUnreachable(_ silent: [String]) -> [PathFinding] {
        let firewall = Firewall(rules ?? "")
        let unheard = own.filter { !$0.heard }
        if !unheard.isEmpty {
            let rule = firewall.rule(dropping: nil, port: port)
            return unheard.map { .notReceiving(address: $0.address) }
                + (rule.map { [.firewall(port: port, members: ["every host"], rule: $0)] } ?? [])
        }
        var findings: [PathFinding] = []
        for name in silent {
            let addresses = members.first { $0.name == name }?.addresses ?? []
            let rule = addresses.lazy.compactMap { address in
                let source = (try? Endpoint(address)).flatMap {
                    SocketAddress(numericHost: $0.host, port: $0.port)
                }
                return source.flatMap { firewall.rule(dropping: $0, port: port) }
            }.first
            findings.append(
                rule.map { .firewall(port: port, members: [name], rule: $0) } ?? .silent(name)
            )
        }
        return findings
    }
}
