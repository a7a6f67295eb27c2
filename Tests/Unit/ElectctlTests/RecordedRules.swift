// SPDX-License-Identifier: Apache-2.0

import Linux
import Testing

/// Stands in for nft(8), with rules whose JSON was recorded in `testdata/nftables.txt`.
enum RecordedRules {
    private static let lines: [Substring] = {
        let folder = #filePath.split(separator: "/").dropLast().joined(separator: "/")
        let bytes = try? File.contents("/\(folder)/testdata/nftables.txt", limit: 1 << 16)
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n")
    }()

    /// A host whose chain `input` has these rules. Its other chains drop everything, but see no
    /// incoming packet.
    static func nft(_ policy: String, _ rules: [String], family: String = "inet") -> ([String]) ->
        String?
    {
        let table = #""family": "\#(family)", "table": "filter""#
        var objects: [String] = [
            #"{"metainfo": {"json_schema_version": 1}}"#,
            #"{"chain": {\#(table), "name": "members"}}"#,
            #"{"rule": {\#(table), "chain": "members", "handle": 99, "expr": [{"drop": null}]}}"#,
            #"{"chain": {\#(table), "name": "forward", "hook": "forward", "policy": "drop"}}"#,
            #"{"chain": {\#(table), "name": "input", "hook": "input", "policy": "\#(policy)"}}"#,
        ]
        var listing: String = "table inet filter { # handle 0\n"
        for (handle, rule) in rules.enumerated() {
            guard let index = lines.firstIndex(of: rule[...]) else {
                Issue.record("the rule '\(rule)' is not recorded")
                continue
            }
            let place = #"\#(table), "chain": "input", "handle": \#(handle)"#
            objects.append(#"{"rule": {\#(place), "expr": \#(lines[index + 1])}}"#)
            listing += "\t\t\(rule) # handle \(handle)\n"
        }
        let json = #"{"nftables": [\#(objects.joined(separator: ", "))]}"#
        return { $0.first == "-j" ? json : listing }
    }
}
