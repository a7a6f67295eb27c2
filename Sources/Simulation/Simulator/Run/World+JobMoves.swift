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

    /// A job that a probe keeps stopping reaches a healthy host. Returns after how many stops.
    @discardableResult
    mutating func jobEscapesProbe(_ probe: LivenessProbe) -> Int {
        let text = "IS PROBED after \(Span(nanoseconds: probe.delay)); remedy: \(probe.remedy)"
        for host in probe.brokenHosts { trace.record(now, host, .defect, 0, text) }
        let healthy = hosts.indices.filter { !probe.brokenHosts.contains($0) }
        // Each broken host has two planned stops, a turn as a proven host, and one in the rotation.
        let allowedStops = probe.brokenHosts.count * 4
        let deadline = now + (probe.delay + .minutes(1)) * Moment(allowedStops + 1)
        var stops = 0
        while stops <= allowedStops, now < deadline {
            if violation != nil || healthy.contains(where: isJobUp) { return stops }
            if let start = startedJobs.last, isJobUp(start.host), now >= start.time + probe.delay {
                fire(probe, on: start.host)
                stops += 1
            } else {
                _ = pass(.milliseconds(100))
            }
        }
        violate("jobEscapesProbe", "the job has reached no healthy host after \(stops) stops")
        return stops
    }
}
