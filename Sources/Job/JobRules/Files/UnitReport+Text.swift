// SPDX-License-Identifier: Apache-2.0

import ElectTypes
package import JobTypes

// Each line of the file `report` has a kind, a unit, and sometimes a detail:
//
//     missing app.service failed exit-code

extension UnitReport: FileContents {
    /// Skips lines of an unknown kind, which a later release may have written.
    package init(text: String) {
        lines = text.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ", maxSplits: 2).map(String.init)
            guard words.count > 1, let kind = Kind(rawValue: words[0]) else { return nil }
            return Line(kind, UnitName(words[1]), words.count > 2 ? words[2] : "")
        }
    }

    package var text: String {
        lines.map { "\($0.kind.rawValue) \($0.unit)\($0.detail.isEmpty ? "" : " ")\($0.detail)" }
            .text
    }

    /// The lines of the file `status`, which is for people.
    package var statusLines: [String] { all(.missing).map { "\($0.unit) \($0.detail)" } }
}

extension UnitReport.Line {
    package init(_ kind: UnitReport.Kind, _ unit: UnitName, _ detail: String = "") {
        self.init(unit, is: .init(kind, detail) ?? .finding(kind, detail: detail))
    }

    package var kind: UnitReport.Kind { statement.encoded.kind }
    package var detail: String { statement.encoded.detail }
}

extension UnitReport.Statement {
    private static let withFixedText: [Self] = [
        .target(.closed), .target(.ending), .running, .runningWithoutProcess, .starting, .idle,
        .masked, .refused, .skipped, .skippedHelper, .frozen, .notListening, .unobserved,
        .stoppedByHand,
        .stopping(.awaitsOtherUnit),
        .stopping(.mount),
        .stopping(.processes), .stopping(.address), .stopping(.queuedJob),
    ]

    fileprivate var encoded: (kind: UnitReport.Kind, detail: String) {
        switch self {
        case .target(.closed): (.target, "")
        case .target(.open(let epoch)): (.target, "\(epoch)")
        case .target(.ending): (.target, "ending")
        case .member(let lastRun): (.member, lastRun.map(String.init) ?? "")
        case .running: (.running, "")
        case .runningWithoutProcess: (.running, "no-process")
        case .scheduledRun(let startedAt): (.running, "run \(startedAt)")
        case .starting: (.starting, "")
        case .idle: (.idle, "")
        case .masked: (.idle, "masked")
        case .refused: (.idle, "refused")
        case .skipped: (.idle, "skipped")
        case .skippedHelper: (.idle, "skipped-helper")
        case .stoppedByHand: (.missing, "inactive stopped")
        case .stoppedWith(let dependency): (.missing, "inactive stopped \(dependency)")
        case .unobserved: (.missing, "inactive unobserved")
        case .frozen: (.missing, "active frozen")
        case .notListening: (.missing, "active not-listening")
        case .notStarted(let state): (.missing, "\(state) not-started")
        case .failed(let state, let reason):
            (.missing, reason.isEmpty ? state : "\(state) \(reason)")
        case .stopping(.state(let state)): (.stopping, "is \(state)")
        case .stopping(.awaitsOtherUnit): (.stopping, "stops after another unit")
        case .stopping(.mount): (.stopping, "is still mounted")
        case .stopping(.processes): (.stopping, "has left processes")
        case .stopping(.address): (.stopping, "has left its address")
        case .stopping(.queuedJob): (.stopping, "has a queued job")
        case .failing(let since, let movesAt):
            (.failing, "\(since.nanoseconds) \(movesAt?.nanoseconds ?? 0)")
        case .finding(let kind, let detail): (kind, detail)
        }
    }

    fileprivate init?(_ kind: UnitReport.Kind, _ detail: String) {
        if let fixed = Self.withFixedText.first(where: { $0.encoded == (kind, detail) }) {
            self = fixed
            return
        }
        let first = String(detail.prefix { $0 != " " })
        let rest = String(detail.dropFirst(first.count + 1))
        switch kind {
        case .target: self = .target(UInt64(detail).map { .open(epoch: $0) } ?? .closed)
        case .member: self = .member(lastRun: UInt64(first))
        case .running where first == "run": self = .scheduledRun(startedAt: UInt64(rest) ?? 0)
        case .missing where rest == "not-started": self = .notStarted(state: ActiveState(first))
        case .missing where rest.hasPrefix("stopped "):
            self = .stoppedWith(UnitName(rest.words.last ?? ""))
        case .missing: self = .failed(state: first, reason: rest)
        case .stopping where first == "is": self = .stopping(.state(ActiveState(rest)))
        case .failing:
            guard let since = Self.instant(first), let movesAt = Self.instant(rest) else {
                return nil
            }
            self = .failing(since: since, movesAt: movesAt == .zero ? nil : movesAt)
        default: return nil
        }
    }

    /// Parses a time in nanoseconds. Returns nil if it is negative, or too large to be sent to
    /// other hosts in a heartbeat.
    private static func instant(_ text: String) -> Instant? {
        Int64(text).flatMap { $0 >> 61 == 0 ? Instant(nanoseconds: $0) : nil }
    }
}
