// SPDX-License-Identifier: Apache-2.0

import ElectTypes

@testable import Simulator

extension Plan {
    /// The first suitable plan of the profile `jobs` with three hosts, and no random fault for a day.
    static func faultless(where isSuitable: (Plan) -> Bool) -> Plan? {
        let plans = (UInt64(1)...5_000).lazy.map {
            Plan(
                seed: $0,
                founderCount: 3,
                profile: .jobs,
                only: FaultSelection([]),
                faultDuration: .milliseconds(86_400_000)
            )
        }
        return plans.first(where: isSuitable)
    }
}
