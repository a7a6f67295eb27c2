// SPDX-License-Identifier: Apache-2.0

/// The kind of a line in a trace. The numbers go into the hash of a run, so they must not change, or
/// else hashes could no longer be compared between two commits. Apart from that they are arbitrary,
/// so gaps and repetitions do no harm.
struct TraceKind {
    let number: UInt64
    /// Tells apart related kinds that share a number.
    let variant: UInt64
    private let isRoutine: Bool

    private init(_ number: UInt64, variant: UInt64 = 0, isRoutine: Bool = false) {
        self.number = number
        self.variant = variant
        self.isRoutine = isRoutine
    }

    /// The topic of such a line, unless its contents say otherwise.
    var topic: TraceLine.Topic { isRoutine ? .routine : .action }

    /// Each kind of fault has a number of its own, from this one on.
    private static let firstFaultNumber: UInt64 = 64

    static func injected(_ fault: Fault) -> TraceKind {
        TraceKind(firstFaultNumber + UInt64(fault.rawValue))
    }

    // Daemons.
    static let page = TraceKind(1)
    static let event = TraceKind(4)
    static let start = TraceKind(5)
    static let killed = TraceKind(6)
    static let powerLost = TraceKind(6, variant: 1)
    static let exit = TraceKind(7)
    static let frozen = TraceKind(8)
    static let frozenForTrial = TraceKind(8, variant: 1)
    static let resumed = TraceKind(9)
    static let stopSignal = TraceKind(12)
    static let restartSignal = TraceKind(12, variant: 1)
    static let slew = TraceKind(13)

    // Disks.
    static let write = TraceKind(2, isRoutine: true)
    static let sync = TraceKind(3)
    static let diskLost = TraceKind(16)
    static let recordLost = TraceKind(24)
    static let startFailed = TraceKind(25)
    static let oneCopyRots = TraceKind(26, variant: 1)
    static let bothCopiesRot = TraceKind(26, variant: 2)
    static let clone = TraceKind(31)
    static let image = TraceKind(32)
    static let rollback = TraceKind(33)

    // The network.
    static let packetLost = TraceKind(10, isRoutine: true)
    static let received = TraceKind(11, isRoutine: true)
    static let cut = TraceKind(14)
    static let heal = TraceKind(15)
    static let damagedPacket = TraceKind(27)
    static let replay = TraceKind(28)
    static let session = TraceKind(29)
    static let ownKey = TraceKind(30)
    static let dropped = TraceKind(35)
    static let newAddress = TraceKind(36)
    static let firstAddress = TraceKind(37)
    static let pathWorks = TraceKind(51)
    static let pathBreaks = TraceKind(51, variant: 1)
    static let stranger = TraceKind(70)

    // Applications and operators.
    static let command = TraceKind(17)
    static let fencedWrite = TraceKind(34, isRoutine: true)
    static let upgrade = TraceKind(38)
    static let recoveryRefused = TraceKind(39)
    static let recovery = TraceKind(40)
    static let joinsSurvivor = TraceKind(42)

    // Whole hosts.
    static let staysDown = TraceKind(21)
    static let hostLost = TraceKind(41)
    static let absence = TraceKind(43)
    static let leavesForGood = TraceKind(43, variant: 1)
    static let newHost = TraceKind(44)
    static let recurringFaultEnds = TraceKind(45)
    static let recurringFaultBegins = TraceKind(45, variant: 1)
    static let unready = TraceKind(63)
    static let ready = TraceKind(63, variant: 1)

    // The job.
    static let jobChange = TraceKind(49)
    static let manualStop = TraceKind(50)
    static let defect = TraceKind(51)
    static let processDies = TraceKind(52)
    static let processStalls = TraceKind(53)
    static let unitState = TraceKind(54)
    static let unitDies = TraceKind(55)
    static let guardAction = TraceKind(56)
    static let switchAction = TraceKind(57)
    static let jobEffect = TraceKind(58)
    static let processStarts = TraceKind(59)
    static let jobStop = TraceKind(60)
    static let jobStart = TraceKind(61)

    // The course of the run.
    static let faultsEnd = TraceKind(20)
    static let agreement = TraceKind(22)
    static let violation = TraceKind(99)
}
