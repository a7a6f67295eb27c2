// SPDX-License-Identifier: Apache-2.0

enum Unit: String {
    case milliseconds = "ms"
    case microseconds = "µs"
    case nanoseconds = "ns"
    case mebibytes = "MiB"
    case percent = "%"
    case each = ""
    case perSecond = "/s"

    func text(_ value: Double) -> String {
        switch self {
        case .each: decimal(value, 0)
        case .perSecond: decimal(value, 1) + rawValue
        case .percent: "\(decimal(value, 3)) \(rawValue)"
        default: "\(decimal(value, 1)) \(rawValue)"
        }
    }
}

/// The bound of a change that writes to a disk assumes that a sync takes half a millisecond while
/// three writers sync at once. If syncs were slower in the same seconds, it grows by six times the
/// difference.
struct Figure {
    var name: String
    var unit: Unit
    var spread: Spread
    var bound: Double?
    /// The median time of a sync with three writers, in milliseconds; nil if no disk is involved.
    var sync: Double?

    private func allowed(scale: Double) -> Double? {
        bound.map { $0 * scale + 6 * max(0, (sync ?? 0) - 0.5) }
    }

    /// Nil without a bound.
    func isWithin(scale: Double) -> Bool? { allowed(scale: scale).map { spread.median <= $0 } }

    static let heading = Figure.line(
        ["figure", "median", "min", "max", "runs", "sync", "bound", "allowed", ""]
    )

    func line(scale: Double) -> String {
        let verdict =
            switch isWithin(scale: scale) {
            case true?: "within"
            case false?: "OVER"
            case nil: ""
            }
        return Figure.line([
            name, unit.text(spread.median), unit.text(spread.least), unit.text(spread.most),
            "\(spread.count)", sync.map { "\(decimal($0, 2)) ms" } ?? "",
            bound.map(unit.text) ?? "", allowed(scale: scale).map(unit.text) ?? "", verdict,
        ])
    }

    private static func line(_ cells: [String]) -> String {
        func space(_ cell: String, _ width: Int) -> String {
            String(repeating: " ", count: max(0, width - cell.count))
        }
        var text = cells[0] + space(cells[0], 54)
        for (cell, width) in zip(cells.dropFirst(), [11, 11, 11, 5, 9, 10, 10]) {
            text += space(cell, width) + cell
        }
        return cells[8].isEmpty ? text : text + "  " + cells[8]
    }
}

/// The median is held against the bound, because other load on the machine spoils a few runs, not
/// half of them.
struct Spread {
    private let sorted: [Double]

    init(_ values: [Double]) {
        precondition(!values.isEmpty, "nothing was measured")
        sorted = values.sorted()
    }

    var count: Int { sorted.count }
    var least: Double { sorted[0] }
    var most: Double { sorted[sorted.count - 1] }
    /// The upper one of two medians.
    var median: Double { sorted[sorted.count / 2] }
}

func decimal(_ value: Double, _ places: Int) -> String {
    var scale = 1.0
    for _ in 0..<places { scale *= 10 }
    let scaled = Int64((value.magnitude * scale).rounded())
    let sign = value < 0 && scaled > 0 ? "-" : ""
    guard places > 0 else { return "\(sign)\(scaled)" }
    let behind = String(scaled % Int64(scale))
    let zeros = String(repeating: "0", count: places - behind.count)
    return "\(sign)\(scaled / Int64(scale)).\(zeros)\(behind)"
}
