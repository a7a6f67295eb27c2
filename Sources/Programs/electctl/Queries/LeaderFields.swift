// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectTypes

/// The fields that `--print` selects, for a script that splits the line at spaces.
struct LeaderFields: Sendable {
    private enum Field: Sendable {
        case name, epoch, role, host
        case label(key: String)
    }

    private let fields: [Field]

    static let name = LeaderFields(fields: [.name])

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

    private static func field(_ word: String) throws -> Field {
        switch word {
        case "name": return .name
        case "epoch": return .epoch
        case "role": return .role
        case "host": return .host
        case _ where word.hasPrefix("label."):
            let label = Labels.Pair(key: String(word.dropFirst("label.".count)), value: "v")
            if let objection = label.objection { throw ValidationError(objection) }
            return .label(key: label.key)
        default:
            throw ValidationError(
                "there is no field \(word.quoted); use name, epoch, role, host or label.KEY"
            )
        }
    }

    func line(for answer: LeaderReply) -> String {
        fields.map { field in
            switch field {
            case .name: Self.word(answer.leader)
            case .epoch: String(answer.epoch)
            case .role: answer.role.rawValue
            case .host: Self.word(answer.leaderHost)
            case .label(let key): Self.word(answer.leaderLabels[key])
            }
        }.joined(separator: " ")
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
            return scalar.utf8.map { "\\x\($0 < 16 ? "0" : "")\(String($0, radix: 16))" }.joined()
        }.joined()
    }
}
