// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import FoundationEssentials
import Linux

/// This host's firewall rules, from `nft -j list ruleset` (libnftables-json(5)), which may explain why
/// datagrams do not arrive. A rule that is not understood leads to no finding. That includes the
/// jumps to other chains that firewalld and ufw use, so `ClosedPort` asks those programs instead.
struct Firewall {
    private struct Ruleset: Decodable {
        struct Object: Decodable {
            let chain: Chain?
            let rule: Rule?
        }

        let nftables: [Object]
    }

    private struct Chain: Decodable {
        let family: String
        let table: String
        let name: String
        let hook: String?
        let policy: String?
    }

    private struct Rule: Decodable {
        let family: String
        let table: String
        let chain: String
        let handle: Int
        let expr: [Expression]
    }

    /// What a rule does with a datagram. `passed` means that it makes no decision.
    private enum Verdict {
        case accepted, dropped, passed, unclear
    }

    private static let drops: [String] = ["drop", "reject", "REJECT"]

    private let objects: [Ruleset.Object]
    private let list: ([String]) -> String?

    /// - Parameter nft: runs nft(8) with these arguments, and returns its output.
    init(asking nft: @escaping ([String]) -> String?) {
        let json = Data((nft(["-j", "list", "ruleset"]) ?? "").utf8)
        objects = (try? JSONDecoder().decode(Ruleset.self, from: json))?.nftables ?? []
        list = nft
    }

    /// The rule that drops UDP from `source` to `port`; nil if there is none, or that is unclear.
    func rule(dropping source: SocketAddress, port: UInt16) -> String? {
        rule(dropping: source, isIPv4: source.isIPv4, port: port)
    }

    /// The rule that drops UDP to `port` from any source, in the families of all these addresses.
    /// Without an address, it must do so for both IPv4 and IPv6.
    func rule(droppingAllLike addresses: [SocketAddress], port: UInt16) -> String? {
        let families: [Bool] = addresses.isEmpty ? [true, false] : addresses.map(\.isIPv4)
        let rules: [String] = families.compactMap { rule(dropping: nil, isIPv4: $0, port: port) }
        return rules.count == families.count ? rules.first : nil
    }

    private func rule(dropping source: SocketAddress?, isIPv4: Bool, port: UInt16) -> String? {
        let otherFamilies: [String] = ["arp", isIPv4 ? "ip6" : "ip"]
        for case let chain? in objects.map(\.chain)
        where ["input", "prerouting"].contains(chain.hook) && !otherFamilies.contains(chain.family)
        {
            let rules: [Rule] = objects.compactMap(\.rule).filter {
                ($0.family, $0.table, $0.chain) == (chain.family, chain.table, chain.name)
            }
            if let rule = rules.first(where: { verdict(of: $0, source, port) != .passed }) {
                if verdict(of: rule, source, port) == .dropped { return text(of: rule) }
            } else if chain.policy == "drop" {
                return "policy drop of chain \(chain.name)"
            }
        }
        return nil
    }

    /// The rule as its author knows it. The JSON lacks that form, so nft must list the chain again.
    private func text(of rule: Rule) -> String {
        let listing: String =
            list(["-a", "list", "chain", rule.family, rule.table, rule.chain]) ?? ""
        let suffix = " # handle \(rule.handle)"
        // The table has a handle too, which may be the same number, but its line comes first.
        guard let line = listing.split(separator: "\n").last(where: { $0.hasSuffix(suffix) }) else {
            return "the rule with handle \(rule.handle) in chain \(rule.chain)"
        }
        return String(line.dropLast(suffix.count).drop(while: \.isWhitespace))
    }

    private func verdict(of rule: Rule, _ source: SocketAddress?, _ port: UInt16) -> Verdict {
        for statement in rule.expr {
            if statement["accept"] != nil { return .accepted }
            if statement.isAny(of: Self.drops) { return .dropped }
            if statement.isAny(of: ["counter", "log", "LOG", "comment"]) { continue }
            guard let match = statement["match"], let holds = holds(match, source, port) else {
                // A rule that only drops cannot save the datagram from a later one, but a map can.
                let drops: Bool = rule.expr.contains { $0.isAny(of: Self.drops) }
                return drops && !rule.expr.contains { $0["vmap"] != nil } ? .passed : .unclear
            }
            if !holds { return .passed }
        }
        return .passed
    }

    /// Whether a condition is true of the datagram; nil if that is unclear.
    private func holds(_ match: Expression, _ source: SocketAddress?, _ port: UInt16) -> Bool? {
        guard let left = match["left"] else { return nil }
        let header: String? = left["payload"]?["protocol"]?.text
        if ["tcp", "icmp", "icmpv6", "igmp", "sctp"].contains(header) { return false }
        guard ["==", "in"].contains(match["op"]?.text), let values = match["right"]?.elements
        else { return nil }
        let field: Expression? =
            left["payload"]?["field"] ?? left["meta"]?["key"] ?? left["ct"]?["key"]
        switch (header, field?.text) {
        case ("udp", "dport"), ("th", "dport"): return values.anySatisfy { $0.includes(port) }
        case ("ip", "saddr"), ("ip6", "saddr"):
            guard let source else { return nil }
            guard source.isIPv4 == (header == "ip") else { return false }
            return values.anySatisfy { $0.includes(source) }
        case (nil, "l4proto"): return values.contains(.text("udp"))
        case (nil, "iif"), (nil, "iifname"): return values != [.text("lo")]
        // Members send to each other all the time, so for the firewall their datagrams belong to an
        // established connection.
        case (nil, "state"): return values.contains(.text("established"))
        default: return nil
        }
    }
}

/// A part of a rule. Its form depends on its kind, so it is kept as it is in the JSON.
private enum Expression: Decodable, Equatable {
    case object([String: Expression])
    case list([Expression])
    case text(String)
    case number(Int)
    case other

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let object = try? value.decode([String: Expression].self) {
            self = .object(object)
        } else if let list = try? value.decode([Expression].self) {
            self = .list(list)
        } else {
            self = (try? value.decode(Int.self)).map { .number($0) } ?? .other
        }
    }

    subscript(key: String) -> Expression? {
        if case .object(let object) = self { object[key] } else { nil }
    }

    var text: String? { if case .text(let text) = self { text } else { nil } }

    /// Whether this statement, or the extension of iptables-nft that it calls, has one of these names.
    func isAny(of names: [String]) -> Bool {
        names.contains { self[$0] != nil || self["xt"]?["name"] == .text($0) }
    }

    private var number: Int? { if case .number(let number) = self { number } else { nil } }

    /// The values of a set or a list, or this one value; nil for a named set.
    var elements: [Expression]? {
        if case .list(let list) = self["set"] ?? self { return list }
        return text?.hasPrefix("@") == true ? nil : [self]
    }

    /// Whether this port or range of ports has `port`; nil for anything else.
    func includes(_ port: UInt16) -> Bool? {
        let ends: [Int] = (self["range"]?.elements ?? [self]).compactMap(\.number)
        guard let first = ends.first, let last = ends.last else { return nil }
        return first <= port && port <= last
    }

    /// Whether this address or network has `source`; nil for anything else.
    func includes(_ source: SocketAddress) -> Bool? {
        guard let host = (self["prefix"]?["addr"] ?? self).text,
            let network = SocketAddress(numericHost: host, port: 0)
        else { return nil }
        let all: Int = source.isIPv4 ? 32 : 128
        let bits: Int = self["prefix"]?["len"]?.number ?? all
        return network.commonBits(with: source) >= bits + 128 - all
    }
}

extension [Expression] {
    /// Whether the test is true of any value; nil if that depends on one that it does not understand.
    fileprivate func anySatisfy(_ test: (Expression) -> Bool?) -> Bool? {
        let answers: [Bool?] = map(test)
        return answers.contains(true) ? true : answers.contains(nil) ? nil : false
    }
}
