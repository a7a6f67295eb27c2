// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

/// The error for a line of a story that is not a command.
struct Unplayable: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

extension Stage {
    func span(_ word: String) throws -> Span {
        let units: [(String, Int64)] = [("us", 1), ("ms", 1000), ("s", 1_000_000)]
        for (unit, micro) in units where word.hasSuffix(unit) {
            if let count = Int64(word.dropLast(unit.count)) { return .microseconds(count * micro) }
        }
        throw Unplayable("'\(word)' is not a length of time; write 20ms")
    }

    func rule(_ words: [String]) throws -> Rule {
        let ends = (words.first ?? "*>*").split(separator: ">").map(String.init)
        guard ends.count == 2 else {
            throw Unplayable("not a way: '\(words.first ?? "")'; write n1>n2 or n1>*")
        }
        return Rule(from: ends[0], to: ends[1], kind: words.dropFirst().first)
    }

    func role(_ word: String) throws -> VotingRole {
        guard let role = VotingRole.allCases.first(where: { "\($0)" == word }) else {
            throw Unplayable("'\(word)' is not a role")
        }
        return role
    }
}
