// SPDX-License-Identifier: Apache-2.0

/// The reasons why a host is not ready for which `electctl doctor` has advice. The status carries them
/// only as text, also from daemons of other releases, so the wording must stay.
package enum UnreadyReason: Equatable {
    /// A condition of `[Ready]` is not met. `report` is nil if nothing has reported on it.
    case failing(ReadySettings.Condition, report: String?)
    case keptFailing(unit: String)
    case recovering(seconds: Int)

    private static let recovered = "it has just recovered"
    private static let moveAfter = "(MoveAfter=)"

    package var text: String {
        switch self {
        case .failing(let condition, let report):
            "\(condition): \(report ?? Self.silence(of: condition.kind))"
        case .keptFailing(let unit): "\(unit) kept failing \(Self.moveAfter)"
        case .recovering(let seconds): "\(Self.recovered), and must stay well for \(seconds) s"
        }
    }

    /// Returns nil for any other reason.
    package init?(text: String) {
        let parts = text.split(separator: ": ", maxSplits: 1, omittingEmptySubsequences: false)
        let key = text.prefix { $0 != "=" }
        if parts.count == 2, let kind = ReadySettings.Condition.Kind(rawValue: String(key)) {
            let value = String(parts[0].dropFirst(key.count + 1))
            let report = parts[1] == Self.silence(of: kind) ? nil : String(parts[1])
            self = .failing(.init(kind: kind, value: value), report: report)
        } else if text.hasPrefix(Self.recovered) {
            self = .recovering(seconds: Int(text.filter(\.isNumber)) ?? 0)
        } else if text.hasSuffix(Self.moveAfter) {
            self = .keptFailing(unit: String(text.prefix { $0 != " " }))
        } else {
            return nil
        }
    }

    private static func silence(of kind: ReadySettings.Condition.Kind) -> String {
        kind == .program ? "no such program has reported" : "no result from 'electctl check'"
    }
}
