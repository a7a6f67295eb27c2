// SPDX-License-Identifier: Apache-2.0

/// Decides whether this build is worse than the baseline in one figure, by a sequential sign test.
///
/// Each round measures both builds, and votes on whether this one exceeds the figure's limit. Noise
/// hits either build, so it splits the votes and delays the verdict, however large its outliers are.
struct Comparison {
    enum Verdict: String {
        case ok
        case worse = "WORSE"
        case unclear
    }

    /// How far the votes for a verdict must be ahead. If noise alone puts four rounds in ten over
    /// the limit, a healthy build fails in about one run of a thousand.
    private static let lead = (ok: 9, worse: 15)
    private static let roundLimit = 45

    let figure: Figure
    private var rounds: [(own: Double?, baseline: Double?)] = []
    /// The rounds over the limit, minus those within it.
    private var votes = 0

    init(_ figure: Figure) { self.figure = figure }

    /// Nil while more rounds are needed.
    var verdict: Verdict? {
        if votes >= Self.lead.worse { return .worse }
        if -votes >= Self.lead.ok { return .ok }
        return rounds.count < Self.roundLimit ? nil : .unclear
    }

    /// A value is nil if that build lost its leader, which is worse than any result.
    mutating func add(own: Double?, baseline: Double?) {
        guard verdict == nil else { return }
        rounds.append((own, baseline))
        guard own != nil || baseline != nil else { return }
        votes += (own ?? .infinity) > (baseline ?? .infinity) * figure.limit ? 1 : -1
    }

    static let heading = row("median of", ["this build", "baseline", "ratio", "limit", "rounds"])

    var line: String {
        let own = rounds.compactMap(\.own)
        let baseline = rounds.compactMap(\.baseline)
        let ratios = rounds.compactMap { round -> Double? in
            guard let own = round.own, let baseline = round.baseline, baseline > 0 else {
                return nil
            }
            return own / baseline
        }
        let cells = [
            own.median.map(figure.unit.text), baseline.median.map(figure.unit.text),
            ratios.median.map { decimal($0, 2) }, decimal(figure.limit, 2), "\(rounds.count)",
            verdict?.rawValue,
        ]
        let line = Self.row(figure.name, cells.map { $0 ?? "-" })
        let lost = (own: rounds.count - own.count, baseline: rounds.count - baseline.count)
        if lost == (0, 0) { return line }
        return line
            + "\n  leaders lost: \(lost.own) by this build, \(lost.baseline) by the baseline"
    }

    private static func row(_ name: String, _ cells: [String]) -> String {
        func space(_ cell: String, _ width: Int) -> String {
            String(repeating: " ", count: max(0, width - cell.count))
        }
        let padded = zip(cells, [12, 12, 8, 7, 8, 9]).map { space($0, $1) + $0 }
        return name + space(name, 42) + padded.joined()
    }
}
