// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import electctl

@Suite("refusals that another host has worded")
struct RefusalTests {
    @Test(
        "electctl names its own instance if the leader's command has another",
        arguments: [
            ("web", "run 'electctl --instance web resume'", false),
            ("web", "run 'electctl resume'", true),
            ("web", "run 'electctl --instance web2 resume'", true),
            ("web", "db1 is a member already", false),
            ("default", "run 'electctl resume'", false),
            ("default", "run 'electctl --instance web resume'", true),
        ]
    )
    func remark(name: String, reason: String, isForOther: Bool) throws {
        let remark = try #require(Instance(name)).remark(onRefusal: reason)
        let expected = "; on this host, select the cluster with --instance \(name)"
        #expect(remark == (isForOther ? expected : ""))
    }
}
