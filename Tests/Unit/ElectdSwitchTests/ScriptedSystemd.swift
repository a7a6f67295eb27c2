// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import SystemdBus

@testable import electd_switch

/// Answers the queries of a `UnitTracker` from lines in the format of testdata/systemd-*.txt.
struct ScriptedSystemd {
    var tracker = UnitTracker(UnitDefinitions(of: .default, fence: []))
    var kernel = UnitTracker.KernelState()
    /// The `Restart=` in a unit's own files. The bus does not tell `no` from a missing line.
    var ownRestart: [UnitName: RestartPolicy] = [:]
    private var properties: [UnitName: [String: BusValue]] = [:]
    private var listed: [UnitName: ListedUnit] = [:]
    private var events: [UnitEvent] = []

    /// Times can be negative, so the clock is at 10,000 s when the event happens.
    static func microseconds(_ seconds: some StringProtocol) -> UInt64 {
        Double(seconds).map { UInt64((($0 + 10_000) * 1e6).rounded()) } ?? 0
    }

    /// - Parameter words: A line without its time.
    mutating func read(_ words: [String]) {
        let unit = UnitName(words.dropFirst().first ?? "")
        switch words[0] {
        case "Reloading": events.append(.reload)
        case "JobNew": events.append(.jobQueued(Self.value(words[2]).number, unit: unit))
        case "JobRemoved":
            let result = QueuedJobResult(words[3])
            events.append(.jobEnded(Self.value(words[2]).number, unit: unit, result: result))
        case "list": for word in words.dropFirst() { list(word) }
        default:
            for word in words.dropFirst(2) { set(word, of: unit) }
            guard words[0] != "get" else { return }
            let signal = properties[unit, default: [:]].filter {
                ["ActiveState", "Job"].contains($0.key) == (words[0] == "unit")
            }
            events.append(UnitEvent(of: unit, signal))
        }
    }

    /// Runs one turn in which each query takes `delay`, and returns the queries.
    @discardableResult
    mutating func turn(_ files: SwitchState, at now: Instant, delay: TimeSpan = .zero)
        -> [UnitTracker
        .Query]
    {
        var queries: [UnitTracker.Query] = []
        var now = now
        tracker.beginTurn(files)
        while let query = tracker.nextQuery(at: now) {
            answer(query)
            queries.append(query)
            now = now + delay
        }
        return queries
    }

    private mutating func answer(_ query: UnitTracker.Query) {
        switch query {
        case .events:
            for event in events { tracker.record(event) }
            events = []
        case .gatedUnits: tracker.recordGatedUnits([])
        case .definition(let unit):
            var facts = UnitFacts(of: unit, properties[unit] ?? [:])
            facts.restart = facts.restart ?? ownRestart[unit]
            facts.hasOwnRestart = ownRestart[unit] != nil
            tracker.recordDefinition(facts, of: unit, realName: unit)
        case .states(let units): tracker.recordStates(units.compactMap { listed[$0] })
        case .kernelState: tracker.recordKernelState(kernel)
        case .properties(let query, let unit):
            let names: Set<String> =
                switch query {
                case .lastStart: LastStart.properties
                case .mainProcess: ["MainPID"]
                case .endedRun: UnitState.Details.properties
                case .currentRun(let wanted): Set(wanted.map(\.rawValue))
                }
            let values = properties[unit, default: [:]].filter { names.contains($0.key) }
            tracker.recordProperties(values, for: query, of: unit)
        }
    }

    /// Reads `NAME=ACTIVE/SUB/JOB`, where the job is optional.
    private mutating func list(_ word: String) {
        let parts = word.split { $0 == "=" || $0 == "/" }.map(String.init) + ["", ""]
        let row = [parts[0], "", "", parts[1], parts[2], "", "", "", parts[3]]
        listed[UnitName(parts[0])] =
            parts[1] == "unloaded" ? nil : ListedUnit(.list(row.map(BusValue.text)))
    }

    private mutating func set(_ word: String, of unit: UnitName) {
        let name = String(word.prefix { $0 != "=" && $0 != "@" })
        let text = String(word.dropFirst(name.count + 1))
        if word.hasPrefix("\(name)@") {
            properties[unit, default: [:]]["\(name)TimestampMonotonic"] = .number(
                Self.microseconds(text)
            )
        } else {
            properties[unit, default: [:]][name] = Self.value(name == "Job" ? "[\(text)]" : text)
        }
    }

    private static func value(_ text: String) -> BusValue {
        if text.hasPrefix("[") {
            return .list(
                text.dropFirst().dropLast().split(separator: ",").map { value(String($0)) }
            )
        }
        if let flag = Bool(text) { return .number(flag ? 1 : 0) }
        return UInt64(text).map(BusValue.number) ?? .text(text)
    }
}
