// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import electd_switch

@Suite("the variables that root takes from the daemon")
struct UnitVariablesTests {
    @Test("valid values keep their written form, so that an upgrade restarts no unit")
    func valid() {
        let variables = UnitVariables(cluster: "prod-db", leader: "db1")
        let names = "ELECTD_CLUSTER=prod-db\nELECTD_LEADER=db1\n"
        #expect(variables.text(epoch: 7) == "\(names)ELECTD_EPOCH=7\n")
        #expect(
            variables.text(address: "[fe80::1%br_0]:7377")
                == "\(names)ELECTD_LEADER_ADDRESS=[fe80::1%br_0]:7377\nELECTD_LEADER_HOST=fe80::1%br_0\n"
        )
    }

    @Test(
        "any other value is written as an empty one",
        arguments: [
            "[fe80::1%a\nEXTRA=yes\n#]:7377", "a\rEXTRA=yes", "a\\", "'a", "a b", "--eval", "$(a)",
            "[fe80::1%`a`]:7377",
        ]
    )
    func invalid(value: String) {
        #expect(
            UnitVariables(cluster: value, leader: value).text(address: value)
                == "ELECTD_CLUSTER=\nELECTD_LEADER=\nELECTD_LEADER_ADDRESS=\nELECTD_LEADER_HOST=\n"
        )
    }
}
