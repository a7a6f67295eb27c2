// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat
import Session

/// A simulated cluster: its hosts, the network between them, the true time, and the faults.
///
/// The replicas are real, and the world is their shell. It gives them one input at a time and
/// carries out their effects in the required order, but a fault may strike between any two.
/// Throughout the module, a host is identified by its index in `hosts`.
struct World {
    let plan: Plan
    var queue = EventQueue<WorldEvent>()
    var now = Moment.zero
    var hosts: [Host] = []
    var ending = Ending()
    var isOver = false

    // The network.
    var cuts: PathCuts
    var narrowLinks: [NarrowLink]
    var sketchedSessions: [SketchedSession] = []
    /// The datagrams that the fault `replay` may send again.
    var capturedPackets: [Packet] = []
    /// The messages that were sent in fragments.
    var fragmentedMessages: Set<[UInt8]> = []

    // The job, and the resources that applications write to.
    let setup: JobSetup
    var installation: Installation
    var startedJobs: [JobStart] = []
    /// How often a job was ended although its host stayed the leader.
    var jobsEnded = 0
    /// One register for each cluster in `histories`.
    var registers = [FencedRegister()]

    // Faults and trials.
    var faultFilter: FaultFilter
    /// Whether a disk was copied or restored, after which only some properties hold.
    var hasCopies = false
    var sickness: Sickness?
    var decreeTrial: DecreeTrial?
    var recoveryTrial: RecoveryTrial?

    // Randomness.
    var faultDice: Dice
    var networkDice: Dice
    var diskDice: Dice
    var stepDice: Dice
    var keyDice: Dice
    var clientDice: Dice
    var jobDice: Dice
    var networkDiceByPath: DiceSupply
    var diskDiceByHost: DiceSupply
    var stepDiceByHost: DiceSupply

    // What the checks record.
    /// The history of the first cluster, followed by those of the clusters that recoveries began.
    @CheckRecord var histories = [GlobalHistory()]
    @CheckRecord var hostRecords: [HostRecords]
    @CheckRecord var commands = CommandRecords()
    @CheckRecord var jobWatch = JobWatch()
    /// For each slot from 1, when a host first published that slot or a later one.
    @CheckRecord var publicationTimes: [Moment] = []
    /// A node with two running copies, which the replica must report in its next step.
    @CheckRecord var copyToReport: NodeID?
    /// A node of another cluster, which the replica must refuse in its next step.
    @CheckRecord var foreignSender: NodeID?
    /// Whether a host gave way to a survivor before `RecoveryTrial.waitsUntil`.
    @CheckRecord var gaveWayEarly = false
    @CheckRecord var violation: Violation?
    @CheckRecord var situations: Set<Situation> = []
    @CheckRecord var waivers: Set<Waiver> = []

    // The trace, and counters.
    let trace = Trace()
    var tlaWriter: TLATraceWriter?
    var stepCount = 0
    var eventCount = 0
    var diskOperationCount: UInt64 = 0
    var datagramCount: UInt64 = 0

    /// Creates the hosts, and schedules their starts and the first faults. A test may pass a `setup`
    /// in place of the job that the seed would choose.
    init(_ plan: Plan, setup: JobSetup? = nil) {
        self.plan = plan
        self.setup = setup ?? JobSetup(plan)
        cuts = PathCuts(hostCount: plan.hostCount)
        narrowLinks = plan.narrowLinks
        installation = Installation(plan)
        faultFilter = FaultFilter(selection: plan.selection)
        faultDice = Dice(seed: plan.seed, stream: .faults)
        networkDice = Dice(seed: plan.seed, stream: .network)
        diskDice = Dice(seed: plan.seed, stream: .disks)
        stepDice = Dice(seed: plan.seed, stream: .steps)
        keyDice = Dice(seed: plan.seed, stream: .keys)
        clientDice = Dice(seed: plan.seed, stream: .clients)
        jobDice = Dice(seed: plan.seed, stream: .job)
        let pathCount = plan.hostCount * plan.hostCount
        networkDiceByPath = DiceSupply(seed: plan.seed, stream: .network, users: pathCount)
        diskDiceByHost = DiceSupply(seed: plan.seed, stream: .disks, users: plan.hostCount)
        stepDiceByHost = DiceSupply(seed: plan.seed, stream: .steps, users: plan.hostCount)
        hostRecords = Array(repeating: HostRecords(), count: plan.hostCount)
        createHosts()
        scheduleFirstEvents()
    }

    private mutating func createHosts() {
        for host in 0..<plan.hostCount {
            hosts.append(Host(index: host, plan: plan))
            restartClock(of: host)
            if plan.has(.turnover) { drawMemberEntry(of: host) }
        }
        if plan.has(.upgrade) { installMixedReleases() }
        if plan.profile == .slewed {
            for host in hosts.indices { hosts[host].runsFirstRelease = faultDice.one(in: 2) }
        }
    }

    private mutating func scheduleFirstEvents() {
        for host in 0..<plan.memberCount {
            schedule(.startDaemon(host: host), after: faultDice.pickLog(.nanosecond...plan.lease))
        }
        for fault in plan.faults where fault.isTimed { scheduleNext(fault) }
        schedule(.readLeasePages, after: plan.lease)
        schedule(.endFaults, after: plan.faultDuration)
    }

    func otherHosts(than host: Int) -> [Int] { hosts.indices.filter { $0 != host } }

    /// Returns a copy that shares no records with this world, so that a test can show a check
    /// several states.
    func detached() -> World {
        var copy = self
        copy._histories.detach()
        copy._hostRecords.detach()
        copy._commands.detach()
        copy._jobWatch.detach()
        copy._publicationTimes.detach()
        copy._copyToReport.detach()
        copy._foreignSender.detach()
        copy._gaveWayEarly.detach()
        copy._violation.detach()
        copy._situations.detach()
        copy._waivers.detach()
        return copy
    }
}
