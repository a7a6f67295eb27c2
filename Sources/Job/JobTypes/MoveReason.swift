// SPDX-License-Identifier: Apache-2.0

/// Why a leader hands over without a command. A decree stores its `text`, and `electctl history`
/// shows it.
public enum MoveReason: Hashable, Sendable {
    case priority
    case noJob
    case lostUnit
    /// The leader keeps renewing its lease too late.
    case missedRenewals
    /// The leader is not ready, for the given reason.
    case unready(String)
    /// A planned stop: the leader's program was told to stop, or its host will reboot. The job has
    /// not failed.
    case shutdown
    case steppedDown(String)
    /// The leader is a witness, which has led only because the cluster was recovered on it.
    case witness
    /// A reason that only a newer release knows.
    case other(String)

    /// What the next leader records after a step-down, because the old leader sends it no details.
    package static let resignation: Self = .steppedDown("electd-switch could not end the units")

    package var text: String {
        switch self {
        case .priority: "priority"
        case .noJob: "no job"
        case .lostUnit: "lost unit"
        case .missedRenewals: "missed renewals"
        case .unready(let detail): detail.isEmpty ? "unready" : "unready: \(detail)"
        case .shutdown: Self.unready(UnreadyReason.shutdown.text).text
        case .steppedDown(let detail): detail.isEmpty ? "abdicated" : "abdicated: \(detail)"
        case .witness: "witness"
        case .other(let text): text
        }
    }

    /// `text` for people.
    package var displayText: String {
        switch self {
        case .shutdown: "planned stop"
        case .witness: "the witness steps down"
        default: text
        }
    }

    package init(text: String) {
        let detail = String(text.drop { $0 != ":" }.dropFirst(2))
        let known: [Self] = [
            .priority, .noJob, .lostUnit, .missedRenewals, .shutdown, .unready(detail),
            .steppedDown(detail), .witness,
        ]
        self = known.first { $0.text == text } ?? .other(text)
    }
}
