// SPDX-License-Identifier: Apache-2.0

import Simulator

/// `seeds FIRST LAST STEP PROFILE PROPERTY` prints the first seed that breaks this property, or any
/// if it is empty. It replaces electsim where mutants are tried, because it needs only `Simulator`.
@main
enum Seeds {
    static func main() {
        let words = CommandLine.arguments
        let numbers = words.dropFirst().compactMap { UInt64($0) }
        guard words.count == 6, numbers.count == 3, let profile = Profile(rawValue: words[4]) else {
            return print("usage: seeds FIRST LAST STEP PROFILE PROPERTY")
        }
        for seed in stride(from: numbers[0], through: numbers[1], by: Int(numbers[2])) {
            guard let violation = Run(Plan(seed: seed, profile: profile)).violation,
                words[5].isEmpty || violation.property.rawValue == words[5]
            else { continue }
            return print("seed \(seed): \(violation.property)")
        }
    }
}
