// SPDX-License-Identifier: Apache-2.0

package struct Run: Sendable {
    package let plan: Plan
    package let violation: Violation?
    /// A hash over all events: the same in each run of a seed.
    package let hash: UInt64
    package let events: Int
    package let steps: Int
    package let decrees: Int
    /// How often a job was ended although its host stayed the leader.
    package let jobsEnded: Int
    /// From the last fault until all hosts agreed, in nanoseconds; nil if they need not agree.
    package let election: Int64?
    package let faults: [InjectedFault]
    package let situations: Set<Situation>
    /// Why the job was allowed to stay down after the faults.
    package let excuses: Set<Excuse>
    package let waivers: Set<Waiver>
    /// The longest outage of the job after the faults, in nanoseconds.
    package let longestOutage: Int64
    /// The time of the election, or of the job's longest outage in the profile `jobs`, in hundredths
    /// of a lease. Nil if the world is excused, or if the leader or the job has outlasted the faults.
    package let failover: Int?
    /// The limit for `election`, in nanoseconds.
    package let bound: Int64

    /// `trace` receives a line for each event.
    package init(_ plan: Plan, trace: ((String) -> Void)? = nil, traceWriter: TLATraceWriter? = nil)
    {
        var world = World(plan)
        world.traceWriter = traceWriter
        world.trace.sink = trace
        world.run()
        self.plan = plan
        violation = world.violation
        situations = world.situations
        let progress = world.jobWatch.progress
        excuses = progress.excuses
        waivers = world.waivers
        longestOutage = progress.longestOutage
        hash = world.trace.hash
        events = world.events
        steps = world.steps
        jobsEnded = world.jobsEnded
        decrees = world.histories.reduce(0) { $0 + $1.chosen.count }
        election = world.ending.electionTime
        bound = world.bound
        faults = world.faultFilter.struck
        let outage = excuses.isEmpty && longestOutage > 0 ? longestOutage : nil
        failover = (world.ending.wasLeaderless ? election : outage).map {
            Int($0 * 100 / plan.lease)
        }
    }

    /// Whether the world did not have to get a leader, or a running job.
    package var isExcused: Bool {
        !excuses.isEmpty || !waivers.isDisjoint(with: [.copies, .lostFounder, .lostMajority])
    }

    package var hashText: String {
        let digits = String(hash, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
