// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

private func ms(_ count: Int64) -> Instant { .zero + .milliseconds(count) }

@Suite("when the guard acts")
struct GuardRulesTests {
    private let lease = LeaseTimes(stopAt: ms(800), killAt: ms(1000), epoch: 1)

    @Test("the guard wakes in time for the kill, and polls only if nothing else can wake it")
    func wakesForKill() {
        var rules = GuardRules()
        #expect(
            rules.step(hasListedUnits: true, lease: lease, getsNotifications: true, at: ms(1)) == [
                .retract
            ]
        )
        #expect(rules.deadline == lease.killAt)
        #expect(rules.step(hasListedUnits: true, lease: lease, at: ms(100)) == [])
        #expect(rules.deadline == ms(120))
        #expect(rules.step(hasListedUnits: true, lease: lease, at: ms(995)) == [])
        #expect(rules.deadline == lease.killAt)
    }

    @Test("the guard kills again until the list of units is gone")
    func killsAgain() {
        var rules = GuardRules()
        func step(hasListedUnits: Bool = true, at now: Instant) -> [GuardRules.Action] {
            rules.step(hasListedUnits: hasListedUnits, lease: nil, getsNotifications: true, at: now)
        }
        #expect(step(at: ms(1000)) == [.close, .readFiles, .retract])
        #expect(step(at: ms(1001)) == [])
        let again = ms(1000) + JobTimeout.unitRetry
        #expect(rules.deadline == again)
        #expect(step(at: again) == [.close, .readFiles])
        #expect(step(hasListedUnits: false, at: again + JobTimeout.unitRetry) == [])
        #expect(rules.deadline == .never)
    }

    @Test("the guard does not call systemd shortly before the kill, because the call may hang")
    func noLateCall() {
        func actions(at now: Instant) -> [GuardRules.Action] {
            var rules = GuardRules()
            return rules.step(hasListedUnits: true, lease: lease, isUnattended: true, at: now)
        }
        #expect(actions(at: ms(799)) == [.close, .stopInPlaceOfSwitch(sparesPromotion: true)])
        #expect(actions(at: ms(800)) == [])
    }

    @Test("the guard kills, removes addresses and fences before it asks systemd for anything")
    func order() {
        var rules = GuardRules()
        let actions = rules.end(SwitchState(listed: ["a"], markers: ["a": .begun]))
        #expect(
            actions == [
                .kill(["a"], due: nil), .removeAddresses(of: ["a"]), .fence, .stop(["a"]), .close,
            ]
        )
    }

    @Test("the guard repeats its request to stop until systemd has replied")
    func repeatsStop() {
        var rules = GuardRules()
        let files = SwitchState(listed: ["a"])
        for _ in 0..<2 { #expect(rules.end(files).contains(.stop(["a"]))) }
        rules.recordStop()
        #expect(!rules.end(files).contains(.stop(["a"])))
    }

    @Test("the guard retracts its verdict when electd no longer waits for it")
    func retractsVerdict() {
        var rules = GuardRules()
        _ = rules.step(hasListedUnits: true, lease: lease, at: ms(1))
        _ = rules.step(hasListedUnits: true, lease: lease, isUnattended: true, at: ms(2))
        #expect(rules.step(hasListedUnits: true, lease: lease, at: ms(3)) == [.retract])
        #expect(rules.step(hasListedUnits: true, lease: lease, at: ms(4)) == [])
    }
}
