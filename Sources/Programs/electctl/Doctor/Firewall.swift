// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Linux

/// This host's firewall rules, parsed from `nft list ruleset` to explain why datagrams do not
/// arrive. A rule that the parser does not understand leads to no finding. That includes the jumps
/// to other chains that firewalld and ufw use, so `ClosedPort` asks those programs instead.
struct Firewall {
    /// An nftables chain with its rules, which matters only if it filters incoming packets.
    private struct Chain {
        var name: String
        var isInput = false
        var dropsByPolicy = false
        var rules: [String] = []
    }

    /// What a rule or chain does with a datagram. `passed` means that it makes no decision.
    private enum Verdict {
        case accepted
        case dropped(by: String)
        case passed
        case unclear
    }

    private var chains: [Chain] = []

    init(_ ruleset: String) {
        for line in ruleset.split(separator: "\n") {
            let words = line.split(whereSeparator: { $0 == " " || $0 == "\t" }).map(String.init)
            switch words.first {
            case "table": continue
            case "chain": chains.append(Chain(name: words.count > 1 ? words[1] : ""))
            case "type" where words.contains("hook"):
                guard let last = chains.indices.last else { continue }
                chains[last].isInput =
                    line.contains("hook input") || line.contains("hook prerouting")
                chains[last].dropsByPolicy = line.contains("policy drop")
            case nil, "}": continue
            default:
                if !chains.isEmpty {
                    chains[chains.count - 1].rules.append(words.joined(separator: " "))
                }
            }
        }
    }

    /// The rule that drops UDP from `source` to `port`; nil if there is none, or that is unclear.
    func rule(dropping source: SocketAddress?, port: UInt16) -> String? {
        for chain in chains where chain.isInput {
            if case .dropped(let rule) = verdict(of: chain, source, port) { return rule }
        }
        return nil
    }

    private func verdict(
        of chain: Chain,
        _ source: SocketAddress?,
        _ port: UInt16
    ) -> Verdict {
        for rule in chain.rules {
            switch verdict(of: rule, source, port) {
            case .passed: continue
            case let verdict: return verdict
            }
        }
        return chain.dropsByPolicy ? .dropped(by: "policy drop of chain \(chain.name)") : .passed
    }

    private func verdict(
        of rule: String,
        _ source: SocketAddress?,
        _ port: UInt16
    ) -> Verdict {
        var words = Words(rule)
        while let word = words.next() {
            switch word {
            case "accept": return .accepted
            case "drop", "reject": return .dropped(by: rule)
            case "tcp", "icmp", "icmpv6", "igmp", "sctp": return .passed
            case "udp", "th":
                guard words.next() == "dport", let ports = words.set() else { return .unclear }
                if !ports.contains(where: { Self.matches($0, port) }) { return .passed }
            case "ip", "ip6":
                guard words.next() == "saddr", let source, let places = words.set() else {
                    return .unclear
                }
                if source.isIPv4 != (word == "ip") { return .passed }
                if !places.contains(where: { Self.matches($0, source) }) { return .passed }
            case "iif", "iifname":
                guard let names = words.set() else { return .unclear }
                if names == ["lo"] { return .passed }
            case "ct":
                // Members send to each other all the time, so for the firewall their datagrams
                // belong to an established connection.
                guard words.next() == "state", let states = words.set() else { return .unclear }
                if !states.contains("established") { return .passed }
            case "meta", "counter", "packets", "bytes", "log", "prefix", "with", "type", "l4proto":
                continue
            default:
                if word.first.map({ $0.isNumber || $0 == "\"" }) ?? true { continue }
                return .unclear
            }
        }
        return .passed
    }

    private static func matches(_ text: String, _ port: UInt16) -> Bool {
        let ends = text.split(separator: "-").map { UInt16($0) }
        guard let first = ends.first ?? nil, let last = ends.last ?? nil else { return false }
        return first <= port && port <= last
    }

    private static func matches(_ text: String, _ source: SocketAddress) -> Bool {
        let parts = text.split(separator: "/").map(String.init)
        guard let place = SocketAddress(numericHost: parts.first ?? "", port: 0) else {
            return false
        }
        let all = source.isIPv4 ? 32 : 128
        let bits = parts.count > 1 ? Int(parts[1]) ?? all : all
        return place.commonBits(with: source) >= bits + 128 - all
    }
}

/// Splits one nftables rule into its keywords and values.
private struct Words {
    private var rest: ArraySlice<String>

    init(_ rule: String) {
        rest = rule.split(separator: " ").map(String.init)[...]
    }

    mutating func next() -> String? { rest.popFirst() }

    /// Parses one value, or a set of values in braces or between commas; nil for anything else.
    mutating func set() -> [String]? {
        guard var word = next(), word != "!=", !word.hasPrefix("@") else { return nil }
        var values: [String] = []
        if word == "{" {
            while let value = next(), value != "}" { values.append(value) }
        } else {
            values = [word]
            while word.hasSuffix(","), let value = next() {
                word = value
                values.append(value)
            }
        }
        return values.flatMap { $0.split(separator: ",") }
            .map { String($0.filter { $0 != "\"" }) }
    }
}
