// SPDX-License-Identifier: Apache-2.0

import Election

// A job that keeps failing must reach a host on which it works. These properties let time pass,
// which those in `Checks` may not do.

extension World {
    /// A job that fails on the leader reaches a standby that only the other voters hear.
    mutating func jobCrossesBrokenPath(to standby: Int) {
        let settings: Settings = history.newest?.state.settings ?? plan.settings
        // A crash loop needs a while to add up to five idle seconds, and units must stop and start.
        let limit: Span = settings.downAfter + setup.moveAfter + settings.lease * 6 + .seconds(20)
        let deadline: Moment = now + limit.nanoseconds * 11 / 10
        while now < deadline {
            if violation != nil || (leads(standby) && isJobUp(standby)) { return }
            _ = pass(Self.second / 10)
        }
        violate("jobCrossesBrokenPath", "the job has been down for \(limit); " + activities)
    }
}
