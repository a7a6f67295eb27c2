// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat
import Session

// The properties of the list of members.

struct MemberRecords {
    /// For each slot from 1, when a host first published it or a later one.
    var publishedAt: [Moment] = []
}

/// A simulated cluster: hosts, network, true time, and faults.
///
/// The replicas are real. The world is their shell: it gives them one input at a time and executes
/// their effects in the required order, and may stop between any two.
struct World {
    let plan: Plan
    var queue = EventQueue<PlannedEvent>()
    var now: Moment = 0
    var hosts: [Host] = []
    var sessions: [SessionSketch] = []
    /// How many cuts block each direction now: `cuts[from][to]`.
    var cuts: [[Int]]
    /// The directions of each cut, for its end.
    var mendings: [[Int]] = []

    var links: [NarrowLink]
    var decreeTrial: DecreeTrial?
    var returnTrial: ReturnTrial?
    var sickness: Sickness?

    var faultDice: Dice
    var netDice: Dice
    var diskDice: Dice
    var stepDice: Dice
    var keyDice: Dice
    var clientDice: Dice
    var netLanes: Lanes
    var diskLanes: Lanes
    var stepLanes: Lanes
    var faultFilter: FaultFilter

    let trace = Trace()
    var traceWriter: TLATraceWriter?
    /// The founded cluster, then those that recoveries began.
    @CheckRecord var histories = [GlobalHistory()]
    @CheckRecord var hostRecords: [HostRecords]
    /// Whether a host gave way to a survivor before `ReturnTrial.waitsUntil`.
    @CheckRecord var gaveWayEarly = false
    @CheckRecord var members = MemberRecords()
    @CheckRecord var commands = CommandRecords()
    @CheckRecord var violation: Violation?
    @CheckRecord var situations: Set<Situation> = []
    @CheckRecord var waivers: Set<Waiver> = []
    /// Whether a disk was copied or restored. Then only the properties in `CopyChecks` hold.
    var hasCopies = false
    var ending = Ending()
    var isOver = false
    var tickets: UInt64 = 0
    var serials: UInt64 = 0
    var recorded: [Packet] = []
    /// The messages that were sent in fragments.
    var longMessages: Set<[UInt8]> = []
    /// The node that has two copies, which the next step must report.
    @CheckRecord var mustNotice: NodeID?
    /// One for each cluster.
    var registers = [FencedRegister()]
    /// The node of another cluster that must be rejected in the next step.
    @CheckRecord var mustRefuse: NodeID?
    /// How often a job was ended although its host stayed the leader.
    var jobsEnded = 0
    var startedJobs: [JobStart] = []
    let setup: JobSetup
    var installation: Installation
    @CheckRecord var jobWatch = JobWatch()
    var jobDice: Dice
    var steps = 0
    var events = 0

    enum PlannedEvent {
        case packet(Packet)
        case timer(host: Int, run: UInt64)
        case synced(host: Int, run: UInt64, ticket: UInt64, fails: Bool)
        case mirror(host: Int, run: UInt64, number: RecordID)
        case line(host: Int, run: UInt64)
        case wake(host: Int, run: UInt64)
        case boot(host: Int)
        case follow(host: Int)
        case replacement(host: Int, isRebuilt: Bool)
        case retry(session: Int, tries: Int)
        case poll
        case job(Part, host: Int)
        case watchJob
        case control(ControlStep)
        case request(ClientRequest)
        case caller(CallerStep)
        case fault(Fault)
        case mend(Int)
        case endHoldups(host: Int)
        case slew(host: Int, ppm: Int64)
        case turn(host: Int, away: Int64)
        case part([Int], time: Int64)
        case endFaults
        case agreementDue
        case readyDue
        case beginObservation
        case endObservation
        case returnRound
    }

    init(_ plan: Plan, setup: JobSetup? = nil) {
        self.plan = plan
        links = plan.links
        hostRecords = Array(repeating: HostRecords(), count: plan.hosts)
        self.setup = setup ?? JobSetup(plan)
        jobDice = Dice(seed: plan.seed, 11)
        cuts = Array(repeating: Array(repeating: 0, count: plan.hosts), count: plan.hosts)
        installation = Installation(plan)
        faultDice = Dice(seed: plan.seed, 3)
        netDice = Dice(seed: plan.seed, 4)
        diskDice = Dice(seed: plan.seed, 5)
        stepDice = Dice(seed: plan.seed, 6)
        keyDice = Dice(seed: plan.seed, 7)
        clientDice = Dice(seed: plan.seed, 8)
        netLanes = Lanes(seed: plan.seed, 4, lanes: plan.hosts * plan.hosts)
        diskLanes = Lanes(seed: plan.seed, 5, lanes: plan.hosts)
        stepLanes = Lanes(seed: plan.seed, 6, lanes: plan.hosts)
        faultFilter = FaultFilter(only: plan.only)
        let names = (0..<plan.hosts).map { "n\($0 + 1)" }
        let list = InitialList(
            names.prefix(plan.founders).map {
                InitialList.Entry(name: $0, addresses: ["\($0):7377"])
            }
        )
        for position in names.indices {
            let node = Self.identity(
                names[position],
                host: position,
                incarnation: 0,
                isSealed: plan.isSealed
            )
            var member = position < plan.founders ? plan.ordinary[position] : MemberEntry(id: node)
            member.id = node
            member.addresses = [Place(position).text]
            let origin = position < plan.founders ? Origin.bootstrap(list) : .join
            let record = Record(node: node, origin: origin)
            hosts.append(
                Host(
                    index: position,
                    node: node,
                    member: member,
                    clock: HostClock(at: 0, reading: 0, ppm: 0),
                    drive: Drive(record),
                    memory: StoredRecord(record),
                    stateOwner: position
                )
            )
            startClock(of: position)
            if plan.has(.turnover) { drawEntry(of: position) }
        }
        if plan.has(.upgrade) { install() }
        if plan.profile == .slewed {
            for host in hosts.indices { hosts[host].countsByDrift = faultDice.one(in: 2) }
        }
        for position in 0..<plan.members {
            queue.plan(.boot(host: position), at: faultDice.pickLog(1...plan.lease))
        }
        for fault in plan.faults where fault.isTimed { planFault(fault) }
        queue.plan(.poll, at: plan.lease)
        queue.plan(.endFaults, at: plan.safety)
    }

    static func identity(
        _ name: String,
        host: Int,
        incarnation: UInt64,
        isSealed: Bool = false
    ) -> NodeID {
        var bytes = secret(of: host, incarnation: incarnation)
        if isSealed { bytes = StaticKey(bytes: bytes)?.publicKey.bytes ?? [] }
        return NodeID(name: name, key: PublicKey(bytes) ?? .none)
    }

    static func secret(of host: Int, incarnation: UInt64) -> [UInt8] {
        var bytes: [UInt8] = []
        var word = MixDigest.stir(UInt64(host) << 32 | incarnation)
        for _ in 0..<4 {
            for shift in stride(from: 56, through: 0, by: -8) {
                bytes.append(UInt8(truncatingIfNeeded: word >> UInt64(shift)))
            }
            word = MixDigest.stir(word)
        }
        return bytes
    }

    mutating func run() {
        while violation == nil, !isOver, let next = queue.next() { happen(next.event, at: next.at) }
        awaitNormal()
        if plan.profile == .sick { playSickness() }
        if setup.has(.livenessProbe), setup.has(.program) { return playLivenessProbe() }
        if plan.profile == .jobs { playBrokenPath() }
    }

    mutating func happen(_ event: PlannedEvent, at moment: Moment) {
        now = moment
        events += 1
        happen(event)
    }

    private mutating func happen(_ event: PlannedEvent) {
        switch event {
        case .packet(let packet): if !holdsBack(packet) { arrive(packet) }
        case .endHoldups(let host): endHoldups(host)
        case .timer(let host, let run): timer(host, run)
        case .synced(let host, let run, let ticket, let fails):
            synced(host, run, ticket, fails: fails)
        case .mirror(let host, let run, let number): mirror(host, run, number)
        case .line(let host, let run): wakeSessions(host, run)
        case .wake(let host, let run): wake(host, run)
        case .boot(let host): boot(host)
        case .follow(let host): follow(host)
        case .replacement(let host, let isRebuilt): replace(host, isRebuilt: isRebuilt)
        case .retry(let session, let tries): retry(session, tries)
        case .poll: poll()
        case .job(let part, let host): turn(of: part, on: host)
        case .watchJob: if !isOver { watchJob() }
        case .control(let step): giveBackControl(step)
        case .request(let request): arrive(request)
        case .fault(let fault): if injectsFaults { strike(fault) }
        case .caller(let step): call(step)
        case .mend(let index): mend(mendings[index])
        case .slew(let host, let ppm): if injectsFaults { slew(host, ppm) }
        case .turn(let host, let away): turn(host, away: away)
        case .part(let pairs, let time): cut(pairs, for: time)
        case .endFaults: endFaults()
        case .agreementDue: handleMissedDeadline()
        case .readyDue: readyHostLeads()
        case .beginObservation: beginObservation()
        case .endObservation: endObservation()
        case .returnRound: playReturnRound()
        }
    }

    var injectsFaults: Bool { ending.phase == .faults }

    func local(_ host: Int) -> Instant { hosts[host].clock.now(at: now) }

    /// A copy with records of its own, so that a test can show a check several states.
    var detached: World {
        var copy = self
        copy._histories.detach()
        copy._members.detach()
        copy._commands.detach()
        copy._violation.detach()
        copy._situations.detach()
        copy._waivers.detach()
        copy._mustNotice.detach()
        copy._mustRefuse.detach()
        copy._jobWatch.detach()
        copy._hostRecords.detach()
        copy._gaveWayEarly.detach()
        return copy
    }

    func violate(_ property: String, _ detail: String) {
        guard violation == nil, !hasCopies || CopyChecks.asks(property) else { return }
        violation = Violation(property: property, detail: detail, moment: now)
        trace.record(now, -1, .violation, 0, "VIOLATED \(property): \(detail)")
    }
}
