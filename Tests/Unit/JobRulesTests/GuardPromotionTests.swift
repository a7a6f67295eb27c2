// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct GuardPromotionTests {
    @Test(
        "without electd-switch, the guard waits for a promotion as long as electd-switch would",
        arguments: [(99, 10), (4, 4)]
    )
    func waits(stopAt: Int, interruptsAt: Int) {
        var rules = GuardRules()
        let lease = LeaseTimes(stopAt: .zero + .seconds(stopAt), killAt: .never, epoch: 1)
        let first = (0..<20).first {
            rules.step(
                hasListedUnits: true,
                lease: lease,
                isUnattended: true,
                at: .zero + .seconds($0)
            )
            .contains(.stopInPlaceOfSwitch(sparesPromotion: false))
        }
        #expect(first == interruptsAt)
    }

    @Test("a guard that may be late closes the gate after its stop, so electd-switch starts again")
    func late() {
        var rules = GuardRules()
        #expect(rules.end(SwitchState(listed: ["a"])).suffix(2) == [.stop(["a"]), .close])
    }
}
