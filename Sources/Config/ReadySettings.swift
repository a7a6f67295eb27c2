// SPDX-License-Identifier: Apache-2.0

public import ElectTypes

/// The section `[Ready]`: a host is ready while all its conditions hold.
public struct ReadySettings: Hashable, Sendable {
    public struct Condition: Hashable, Sendable, CustomStringConvertible {
        public enum Kind: String, Sendable {
            case unit = "Unit"
            case link = "Link"
            case command = "Command"
            case program = "Program"
        }

        public var kind: Kind
        public var value: String

        /// The name in SetReady. A program's name cannot contain `=`.
        public var name: String { kind == .program ? value : "\(kind.rawValue)=\(value)" }

        /// Every user can read the status, so the rest of a command, perhaps a password, is left out.
        public var description: String {
            "\(kind.rawValue)=\(value.prefix { !$0.isWhitespace && $0 != "=" })"
        }
    }

    public var conditions: [Condition] = []
    /// The time from one check to the next, and the longest time that a check may take.
    public var interval = Span.seconds(1)
    /// How often in a row the check of a unit or a command must fail.
    public var failures = 2
    public var user: String?
    public var isStrict = false

    public init() {}

    /// The conditions that `electctl check` tests.
    public var checks: [Condition] { conditions.filter { $0.kind != .program } }

    /// How long a leader waits for statements after a restart. Programs repeat them every second.
    public static let grace = Span.seconds(3)

    /// How long the result of a check lasts. A restarted checker has a new one before that.
    public var validity: Span { interval + Self.grace }

    public func values(of kind: Condition.Kind) -> [String] {
        conditions.filter { $0.kind == kind }.map(\.value)
    }

    /// An empty text removes the conditions of this kind.
    mutating func add(_ kind: Condition.Kind, _ text: String) throws(OperatorValueError) {
        if text.isEmpty { return conditions.removeAll { $0.kind == kind } }
        for value in kind == .command ? [text] : try words(of: text) {
            try Self.check(value, as: kind)
            let condition = Condition(kind: kind, value: value)
            if !conditions.contains(condition) { conditions.append(condition) }
        }
        if conditions.count > 32 {
            throw OperatorValueError("is one condition too many: a host can have at most 32")
        }
    }

    private static func check(_ value: String, as kind: Condition.Kind) throws(OperatorValueError) {
        let length = value.utf8.count
        let isPlain = value.allSatisfy { $0.isLetter || $0.isNumber || ":-_.@\\".contains($0) }
        switch kind {
        case .program: _ = try OperatorValue.name(value)
        case .unit where !isPlain || length > 255:
            throw OperatorValueError(
                "\(value.quoted) is not a unit: write one as in haproxy.service"
            )
        case .link where !isPlain || length > 15:
            throw OperatorValueError(
                "\(value.quoted) is not a network interface: write one as in eth1"
            )
        case .command where length > 1024:
            throw OperatorValueError("is longer than 1024 bytes: put the command into a script")
        case .unit, .link, .command: break
        }
    }
}
