// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes

extension Exposition {
    mutating func addAnswer(_ status: Status) {
        gauge(
            "electd_build_info",
            "The release, the cluster and the name of this host.",
            .init(
                1,
                ("cluster", status.cluster),
                ("node", status.selfName),
                ("version", status.version)
            )
        )
        gauge("electd_is_leader", "Whether this host leads.", .init(status.answer.role == .leader))
        gauge(
            "electd_has_leader",
            "Whether this host knows a leader whose lease is valid.",
            .init(status.answer.role != .unsure)
        )
    }
}

/// The Prometheus text format 0.0.4. Seconds are printed from nanoseconds, without rounding.
struct Exposition {
    /// The Prometheus metric type.
    enum Kind: String {
        case counter, gauge, histogram
    }

    /// One line of a metric: its labels and its value.
    struct Sample {
        var labels: [(name: String, value: String)]
        var value: String

        init(_ value: some BinaryInteger, _ labels: (String, String)...) {
            self.labels = labels
            self.value = String(value)
        }

        init(_ value: Bool) {
            labels = []
            self.value = value ? "1" : "0"
        }

        init(_ value: TimeSpan, _ labels: (String, String)...) {
            self.labels = labels
            self.value = value.inSeconds
        }
    }

    private(set) var text = ""

    mutating func gauge(_ name: String, _ help: String, _ samples: [Sample]) {
        add(name, .gauge, help, samples)
    }

    mutating func gauge(_ name: String, _ help: String, _ sample: Sample) {
        add(name, .gauge, help, [sample])
    }

    mutating func counter(_ name: String, _ help: String, _ samples: [Sample]) {
        add(name, .counter, help, samples)
    }

    mutating func counter(_ name: String, _ help: String, _ sample: Sample) {
        add(name, .counter, help, [sample])
    }

    mutating func add(_ name: String, _ help: String, _ histogram: Histogram) {
        begin(name, .histogram, help)
        var count: UInt64 = 0
        for (bound, more) in zip(Histogram.bounds, histogram.counts) {
            count += more
            line("\(name)_bucket", [("le", bound.inSeconds)], String(count))
        }
        count += histogram.counts[Histogram.bounds.count]
        line("\(name)_bucket", [("le", "+Inf")], String(count))
        line("\(name)_sum", [], histogram.sum.inSeconds)
        line("\(name)_count", [], String(count))
    }

    private mutating func add(_ name: String, _ kind: Kind, _ help: String, _ samples: [Sample]) {
        guard !samples.isEmpty else { return }
        begin(name, kind, help)
        for sample in samples { line(name, sample.labels, sample.value) }
    }

    private mutating func begin(_ name: String, _ kind: Kind, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind.rawValue)\n"
    }

    private mutating func line(_ name: String, _ labels: [(String, String)], _ value: String) {
        text += name
        if !labels.isEmpty {
            text += "{" + labels.map { "\($0)=\"\(escaped($1))\"" }.joined(separator: ",") + "}"
        }
        text += " \(value)\n"
    }

    private func escaped(_ value: String) -> String {
        value.unicodeScalars.reduce(into: "") { text, scalar in
            switch scalar {
            case "\\": text += "\\\\"
            case "\"": text += "\\\""
            case "\n": text += "\\n"
            default: text.unicodeScalars.append(scalar)
            }
        }
    }
}

extension TimeSpan {
    fileprivate var inSeconds: String { decimal(in: .seconds(1)) }
}
