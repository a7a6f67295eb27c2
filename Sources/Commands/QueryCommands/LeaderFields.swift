// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectTypes

/// The fields that `--print` selects, for a script that splits the line at spaces.
struct LeaderFields: Sendable {
    /// Takes the word for one field from the answer.
    private typealias Field = @Sendable (LeaderReply) -> String

    private let fields: [Field]

    static let name = LeaderFields(fields: [{ word($0.leader) }])

    static var help: ArgumentHelp {
        ArgumentHelp(
            "Print these fields, separated by commas: name, epoch, role, host, label.KEY.",
            valueName: "fields"
        )
    }

    static func parse(_ list: String) throws -> LeaderFields {
        let words = list.split(separator: ",", omittingEmptySubsequences: false)
        return LeaderFields(fields: try words.map { try field(String($0)) })
    }

    private static func field(_ name: String) throws -> Field {
        switch name {
        case "name": return { word($0.leader) }
        case "epoch": return { String($0.epoch) }
        case "role": return { $0.role.rawValue }
        case "host": return { word($0.leaderHost) }
        case _ where name.hasPrefix("label."):
            let label = Labels.Pair(key: String(name.dropFirst("label.".count)), value: "v")
            if let objection = label.objection { throw ValidationError(objection) }
            return { word($0.leaderLabels[label.key]) }
        default:
            throw ValidationError(
                "there is no field \(name.quoted); use name, epoch, role, host or label.KEY"
            )
        }
    }

    func line(for answer: LeaderReply) -> String {
        fields.map { field in field(answer) }.joined(separator: " ")
    }

    /// Makes exactly one word of a value, because any member can set a label. The bytes of spaces,
    /// backslashes and invisible characters are written as `\x20`.
    private static func word(_ value: String?) -> String {
        guard let value, !value.isEmpty else { return "-" }
        if HostName.isValid(value.utf8) { return value }
        return value.unicodeScalars.map { scalar in
            guard scalar == " " || scalar == "\\" || scalar.isInvisible else {
                return String(scalar)
            }
            return scalar.utf8.map { "\\x\($0.hex)" }.joined()
        }.joined()
    }
}
