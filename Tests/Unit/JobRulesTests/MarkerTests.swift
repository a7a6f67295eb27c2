// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the markers of promotions")
struct MarkerTests {
    private static let unit: UnitName = "a.service"
    private static let prepares = LastStart(id: "2", isOver: false, isUndone: false)
    private static let skipped = LastStart(id: "2", isUndone: false)
    private static let promotes = LastStart(id: "2", hasBegun: true, isOver: false, isUndone: false)
    private static let promoted = LastStart(
        id: "2",
        hasBegun: true,
        isComplete: true,
        isOver: false,
        isUndone: false
    )
    private static let unproven = LastStart(id: "2", hasBegun: true, isUndone: false)
    private static let demoted = LastStart(id: "2", hasBegun: true)

    private static let rows: [(old: Marker?, LastStart, open: Marker?, closed: Marker?)] = [
        (nil, LastStart(), .undone(""), nil),
        (nil, unproven, .undone("2"), nil),
        (nil, promotes, .begun, nil),
        (.undone("1"), prepares, .undone("1"), .undone("1")),
        (.undone("1"), skipped, .undone("1"), nil),
        (.undone("1"), promotes, .begun, .begun),
        (.undone("1"), unproven, .begun, .begun),
        (.undone("2"), unproven, .undone("2"), nil),
        (.begun, promoted, .finished("2"), .finished("2")),
        (.begun, skipped, .begun, .begun),
        (.finished("1"), promotes, .repeated, .repeated),
        (.repeated, unproven, .repeated, .repeated),
        (.repeated, promoted, .finished("2"), .finished("2")),
        (.repeated, demoted, .undone("2"), nil),
        (.finished("2"), unproven, .finished("2"), .finished("2")),
        (.finished("2"), demoted, .undone("2"), nil),
    ]

    private func observation(_ start: LastStart, sub: SubState) -> Observation {
        var seen = Observation()
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(needs: [Self.unit]),
            Self.unit: UnitFacts(isOneshot: true, remainsAfterExit: true, hasStopCommand: true),
        ])
        let active: ActiveState = start.isOver ? .failed : .active
        seen.units[Self.unit] = UnitState(active: active, sub: sub, lastStart: start)
        return seen
    }

    @Test("only evidence removes a marker, and only behind a closed gate", arguments: rows)
    func due(old: Marker?, start: LastStart, open: Marker?, closed: Marker?) {
        var seen = observation(start, sub: start.isComplete ? .exited : .dead)
        seen.files.markers[Self.unit] = old
        #expect(seen.dueMarkers[Self.unit] == closed)
        seen.files.gates[.leader] = OpenGate(epoch: 1, since: 1)
        #expect(seen.dueMarkers[Self.unit] == open)
    }

    @Test("a clean stop proves the demotion after a daemon-reload has erased its status")
    func erased() {
        var start: LastStart = Self.unproven
        start.hasStoppedCleanly = true
        var seen = observation(start, sub: .dead)
        seen.files.markers[Self.unit] = .finished("2")
        #expect(seen.dueMarkers[Self.unit] == nil)
    }

    @Test("a start that ends between two questions may have left processes")
    func lateStart() {
        var seen = observation(Self.promoted, sub: .other("start"))
        seen.files.markers[Self.unit] = .begun
        #expect(seen.dueMarkers[Self.unit] == .begun)
    }

    @Test("the end of a lease spares only the start that is known to have finished")
    func spared() {
        var files = SwitchState(listed: [Self.unit], markers: [Self.unit: .finished("1")])
        for (invocation, killable) in [("1", []), ("2", [Self.unit]), (nil, [Self.unit])] {
            files.invocations[Self.unit] = invocation
            #expect(files.unitsToKill == killable)
        }
    }
}
