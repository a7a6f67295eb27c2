// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The world of a story: a few hosts with real replicas, and nothing random. It is the smallest shell
/// that a replica can have.
///
/// A script of commands drives it; see `play`. The stage writes what happens into `lines`, which the
/// stories in `Tests/Unit/ElectionTests/testdata` record, and draws it in a diagram for the scenarios.
final class Stage {
    /// A broken guarantee of safety, which no story may show.
    enum Violation { case twoDecrees, twoLeaders, twoJobs }

    var hosts: [Host] = []
    /// The true time, which no host can read.
    var now = Instant.zero
    var settings = Settings()
    var limits = Limits()
    var initialList = InitialList([])
    /// How long a message takes, unless the script says otherwise.
    var packetDelay = TimeSpan.milliseconds(1)
    /// How long a sync to disk takes, unless the script says otherwise.
    var syncTime = TimeSpan.microseconds(500)
    /// How many processes have started. A *run* is one process, and runs are numbered from 1.
    var runCount: UInt64 = 0
    /// How many commands operators have submitted.
    var requestCount: UInt64 = 0

    // The network.
    var inFlight: [Packet] = []
    /// The packets that wait until the script delivers or drops them.
    var heldBack: [Packet] = []
    /// The filters for packets that are held back from now on.
    var holds: [PacketFilter] = []
    /// The filters for packets that are lost from now on.
    var cuts: [PacketFilter] = []
    /// When the newest session between each pair of runs began.
    var sessionStarts: [Set<UInt64>: Instant] = [:]

    // What has happened.
    var lines: [String] = []
    var events: [(host: String, event: Event)] = []
    var decrees: [Slot: Decree] = [:]
    var leadersByEpoch: [UInt64: NodeID] = [:]
    var violations: Set<Violation> = []
    /// The kinds of packet that the lines and the diagram leave out.
    var hiddenKinds = PacketKind.routine

    // What a scenario shows.
    var diagram = Diagram(hostNames: [], states: [], showsTime: true)
    var diagramStart = Instant.zero
    /// For each run, the numbers of its messages that the diagram has shown arriving.
    var drawnMessages: [UInt64: Set<UInt64>] = [:]
    var conclusions: [Conclusion] = []

    func host(_ label: String) -> Host? { hosts.first { $0.label == label } }

    func addHost(_ label: String, member: MemberEntry, record: Record) {
        hosts.append(Host(label: label, index: hosts.count, member: member, record: record))
    }
}
