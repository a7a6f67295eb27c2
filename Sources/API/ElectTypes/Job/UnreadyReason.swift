// SPDX-License-Identifier: Apache-2.0

/// Why a host is not ready. The socket, the status and decrees carry the reason only as text, also
/// between programs of different releases, so the wording must stay.
public enum UnreadyReason: Hashable, Sendable {
    /// A condition of `[Ready]` is not met. `shownAs` is its description, which lacks a command's
    /// arguments because they may be secret. `report` is nil if nothing has reported on it.
    case failing(ReadySettings.Condition.Kind, shownAs: String, report: String?)
    /// Only `init(text:)` reads this back; in the daemon it arrives as `other`.
    case keptFailing(unit: String)
    case recovering(seconds: Int)
    /// A planned stop. Earlier releases recognize its text, so it also stands for a program that
    /// has stopped while its host stays up.
    case shutdown
    case other(String)

    private static let recovered = "it has just recovered"
    private static let moveAfter = "(MoveAfter=)"

    package var text: String {
        switch self {
        case .failing(let kind, let condition, let report):
            "\(condition): \(report ?? Self.silence(of: kind))"
        case .keptFailing(let unit): "\(unit) kept failing \(Self.moveAfter)"
        case .recovering(let seconds): "\(Self.recovered), and must stay well for \(seconds) s"
        case .shutdown: "this host is shutting down"
        case .other(let text): text
        }
    }

    /// Reads what a program has reported through SetReady. Only a shutdown changes what the rules
    /// do, so any other text is kept word for word.
    package init(reported text: String) {
        self = text == Self.shutdown.text ? .shutdown : .other(text)
    }

    /// Recognizes a reason in the status, so that `electctl doctor` can give advice for it.
    package init(text: String) {
        let parts = text.split(separator: ": ", maxSplits: 1, omittingEmptySubsequences: false)
        let key = text.prefix { $0 != "=" }
        if parts.count == 2, let kind = ReadySettings.Condition.Kind(rawValue: String(key)) {
            let report = parts[1] == Self.silence(of: kind) ? nil : String(parts[1])
            self = .failing(kind, shownAs: String(parts[0]), report: report)
        } else if text.hasPrefix(Self.recovered) {
            self = .recovering(seconds: Int(text.filter(\.isNumber)) ?? 0)
        } else if text.hasSuffix(Self.moveAfter) {
            self = .keptFailing(unit: String(text.prefix { $0 != " " }))
        } else {
            self = Self(reported: text)
        }
    }

    private static func silence(of kind: ReadySettings.Condition.Kind) -> String {
        kind == .program ? "no such program has reported" : "no result from 'electctl check'"
    }
}
