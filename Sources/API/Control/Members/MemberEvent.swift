// SPDX-License-Identifier: Apache-2.0

/// What has happened to one member. The `change` of a history entry carries it as text, such as
/// `db3 down`. Programs read that text, so the wording must stay.
package enum MemberEvent: Hashable, Sendable {
    case up, down, stopped, drained, undrained, removed
    /// The leader has removed an ephemeral member.
    case forgotten
    case joined(as: MemberRole)
    case changedRole(from: MemberRole, to: MemberRole)
    case claims(lock: String)
    case releases(lock: String)

    private static let all: [MemberEvent] =
        [.up, .down, .stopped, .drained, .undrained, .removed, .forgotten]
        + MemberRole.allCases.flatMap { role -> [MemberEvent] in
            [.joined(as: role)] + MemberRole.allCases.map { .changedRole(from: role, to: $0) }
        }

    package func text(of name: String) -> String {
        switch self {
        case .up: "\(name) up"
        case .down: "\(name) down"
        case .stopped: "\(name) stopped"
        case .drained: "\(name) drained"
        case .undrained: "\(name) undrained"
        case .removed: "\(name) removed"
        case .forgotten: "\(name) forgotten"
        case .joined(let role): "\(name) joined as \(role.rawValue)"
        case .changedRole(let old, let new): "\(name) \(old.rawValue) to \(new.rawValue)"
        case .claims(let lock): "\(name) claims the lock \(lock)"
        case .releases(let lock): "\(name) releases the lock \(lock)"
        }
    }

    /// Returns nil unless the text is exactly one event.
    package static func parse(_ text: String) -> (name: String, event: MemberEvent)? {
        let name = String(text.prefix { $0 != " " })
        let lock = String(text.split(separator: " ").last ?? "")
        let events: [MemberEvent] = all + [.claims(lock: lock), .releases(lock: lock)]
        return events.first { $0.text(of: name) == text }.map { (name, $0) }
    }
}
