// SPDX-License-Identifier: Apache-2.0

public import ElectTypes

/// The section `[Ready]`: a host is ready while all its conditions hold.
public struct ReadySettings: Hashable, Sendable {
    /// One health check, or one program that reports its own readiness.
    public struct Condition: Hashable, Sendable, CustomStringConvertible {
        public enum Kind: String, Sendable {
            case unit = "Unit"
            case link = "Link"
            case command = "Command"
            case program = "Program"
        }

        public var kind: Kind
        public var value: String

        package init(kind: Kind, value: String) {
            self.kind = kind
            self.value = value
        }

        /// The name in SetReady. A program's name cannot contain `=`.
        public var name: String { kind == .program ? value : "\(kind.rawValue)=\(value)" }

        /// Whether a name in SetReady is that of a health check, and not that of a program.
        package static func isCheck(named name: String) -> Bool { name.contains("=") }

        /// The condition as the status shows it. A command's arguments are left out, because they
        /// may contain a password, and every user can read the status.
        public var description: String {
            let words = value.split(whereSeparator: \.isWhitespace)
            // Look past leading shell syntax, which would not identify the command.
            let skipped = words.prefix { ["!", "exec", "if", "(", "{"].contains($0) }.count
            let start = words.prefix(skipped + 1).joined(separator: " ")
            return "\(kind.rawValue)=\(start.prefix { $0 != "=" })"
        }
    }

    public var conditions: [Condition] = []
    /// The time from one check to the next, and the longest time that a check may take.
    public var interval = TimeSpan.seconds(1)
    /// How often in a row the check of a unit or a command must fail.
    public var failures = 2
    public var user: String?
    public var isStrict = false

    public init() {}

    /// The conditions that `electctl check` tests.
    public var checks: [Condition] { conditions.filter { $0.kind != .program } }

    /// The prefix of the names under which electd's own programs report failures. Such reports
    /// count without being listed in `[Ready]`.
    package static let ownPrefix = "electd:"

    /// How long a leader waits for reports after a restart. Programs repeat them every second.
    public static let grace = TimeSpan.seconds(3)

    /// How long to wait for a reply from systemd. It does not answer during a reload, which can
    /// take seconds.
    package static let systemdTimeout = TimeSpan.seconds(10)

    /// How long the result of a check is valid. This leaves a restarted checker time to report
    /// again.
    public var validity: TimeSpan { interval + Self.grace }

    public func values(of kind: Condition.Kind) -> [String] {
        conditions.filter { $0.kind == kind }.map(\.value)
    }
}
