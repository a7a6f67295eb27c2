// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A plan as text, which preserves a world when its seed comes to mean another one. Each line has a
/// name and its values, and `#` begins a line of comment.
package struct PlanFile {
    package struct Mistake: Error, Equatable {
        package let message: String
    }

    let path: String
    private let rows: [Row]

    package init(path: String, text: String) {
        self.path = path
        rows = text.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ").map(String.init)
            return words.first.map { Row(name: $0, values: Array(words.dropFirst())) }
        }
    }

    func row(_ name: String) throws(Mistake) -> Row {
        if let row = rows.first(where: { $0.name == name }) { return row }
        throw Mistake(message: "the line '\(name)' is missing")
    }

    func faults() throws(Mistake) -> [Fault] {
        let row = try row("faults")
        return try row.values.indices.map { at throws(Mistake) in try row.choice(at) }
    }

    func jobFeatures() throws(Mistake) -> [JobFeature] {
        try rows.filter { $0.name == "job" }.map { row throws(Mistake) in try row.choice() }
    }

    func settings() throws(Mistake) -> Settings {
        var settings = Settings()
        settings.leaseMilliseconds = try row("lease-ms").number()
        settings.heartbeatMilliseconds = try row("heartbeat-ms").number()
        settings.driftPPM = try row("drift-ppm").number(in: 1...100_000)
        settings.downAfterMilliseconds = try row("down-after-ms").number()
        settings.maxVoters = try row("max-voters").number()
        if let objection = settings.objection { throw Mistake(message: objection) }
        return settings
    }

    func limits() throws(Mistake) -> Limits {
        var limits = Limits()
        limits.decreeSizeBudget = try row("room-bytes").number(in: 1...limits.decreeSizeBudget)
        limits.pendingJoinsMax = try row("new-names").number(in: 1...1000)
        limits.nonMemberPeersMax = try row("strangers").number(in: 1...1000)
        limits.nameReservationTime = .milliseconds(try row("place-kept-ms").number() as UInt32)
        return limits
    }

    func founders() throws(Mistake) -> [MemberEntry] {
        var members: [MemberEntry] = []
        for row in rows where row.name == "founder" {
            var member = MemberEntry(id: .nobody)
            member.role = try row.choice(0)
            member.priority = try row.number(1)
            for index in row.values.indices.dropFirst(2) {
                guard member.labels.count < MemberEntry.labelLimit else { throw row.mistake(index) }
                let length = try row.number(index, in: 0...MemberEntry.labelLength - 4)
                let value = String(repeating: "v", count: length)
                member.labels.append(Label(key: "k\(member.labels.count)", value: value))
            }
            members.append(member)
        }
        if (1...15).contains(members.count) { return members }
        throw Mistake(message: "a plan needs 1 to 15 lines 'founder'")
    }

    func links() throws(Mistake) -> [NarrowLink] {
        try rows.filter { $0.name == "uplink" || $0.name == "downlink" }
            .map { row throws(Mistake) in
                NarrowLink(
                    host: try row.number(0, in: 1...15) - 1,
                    isUplink: row.name == "uplink",
                    bitsPerSecond: try row.number(1, in: 1000...Int64.max),
                    queueBytes: try row.number(2, in: 1...100_000_000)
                )
            }
    }

    struct Row {
        let name: String
        let values: [String]

        func number<Number: FixedWidthInteger>(
            _ at: Int = 0,
            in range: ClosedRange<Number> = 0...Number.max
        ) throws(Mistake) -> Number {
            guard at < values.count, let number = Number(values[at]), range.contains(number) else {
                throw mistake(at)
            }
            return number
        }

        func choice<Choice: CaseIterable>(_ at: Int = 0) throws(Mistake) -> Choice {
            guard at < values.count,
                let choice = Choice.allCases.first(where: { "\($0)" == values[at] })
            else { throw mistake(at) }
            return choice
        }

        /// The shortest and the longest time, in nanoseconds.
        func times() throws(Mistake) -> ClosedRange<Int64> {
            let minute: Int64 = 60_000_000_000
            let shortest = try number(0, in: 1...minute)
            return try shortest...number(1, in: shortest...minute)
        }

        func mistake(_ at: Int) -> Mistake {
            Mistake(message: "value \(at + 1) of the line '\(name)' is missing or not allowed")
        }
    }
}
