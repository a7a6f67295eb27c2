// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// Why a host is not ready. Programs tell the reasons apart by their `code`, and people read
/// their `text`.
public enum UnreadyReason: Hashable, Sendable {
    /// A condition of `[Ready]` is not met. `shownAs` is its description, which lacks a command's
    /// arguments because they may be secret. `report` is nil if nothing has reported on it.
    case failing(ReadySettings.Condition.Kind, shownAs: String, report: String?)
    /// electd-switch has reported that a unit kept failing for `MoveAfter=`.
    case keptFailing(report: String)
    case recovering(seconds: Int)
    /// A planned stop. It also stands for a program that has stopped while its host stays up. Its
    /// text must not change, because it is stored in decrees and in the history.
    case shutdown
    case other(String)

    /// io.electd.varlink has the meaning of each word.
    package enum Code: String, CaseIterable, Sendable {
        case unit, link, command, program
        case noResult = "no-result"
        case keptFailing = "kept-failing"
        case recovering, shutdown, other
    }

    package var code: Code {
        switch self {
        case .failing(.program, _, _): .program
        case .failing(_, _, nil): .noResult
        case .failing(.unit, _, _): .unit
        case .failing(.link, _, _): .link
        case .failing(.command, _, _): .command
        case .keptFailing: .keptFailing
        case .recovering: .recovering
        case .shutdown: .shutdown
        case .other: .other
        }
    }

    package var text: String {
        switch self {
        case .failing(let kind, let condition, let report):
            "\(condition): \(report ?? Self.silence(of: kind))"
        case .recovering(let seconds): "it has just recovered, and must stay well for \(seconds) s"
        case .shutdown: "this host is shutting down"
        case .keptFailing(let text), .other(let text): text
        }
    }

    /// Reads what a program has reported through SetReady. Only a shutdown changes what the rules
    /// do, so any other text is kept word for word.
    package init(reported text: String) {
        self = text == Self.shutdown.text ? .shutdown : .other(text)
    }

    private static func silence(of kind: ReadySettings.Condition.Kind) -> String {
        kind == .program
            ? "no such program has reported" : "no result from \(command: "electctl check")"
    }
}
