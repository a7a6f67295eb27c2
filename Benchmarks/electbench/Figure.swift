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

/// A measured quantity, of which less is better.
struct Figure {
    let name: String
    let unit: Unit
    /// The highest acceptable ratio of this build's value to the baseline's.
    let limit: Double

    init(_ name: String, _ unit: Unit, limit: Double = 1.25) {
        self.name = name
        self.unit = unit
        self.limit = limit
    }
}

extension [Double] {
    /// The upper one of two medians.
    var median: Double? { isEmpty ? nil : sorted()[count / 2] }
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
