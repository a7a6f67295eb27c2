// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// A host of a story: its disk, its lease page, its own clock, and its process if it runs.
final class Host {
    /// The name in the story. A copy of a disk has another name here than in its identity.
    let label: String
    /// Its place among the hosts of the story.
    let number: Int
    var member: MemberEntry
    /// The record on its disk.
    var record: Record
    /// An older image of the disk.
    var image: Record?
    /// The time of the story and of this clock when the rate of the clock last changed, and by how
    /// many parts per million it runs faster since then.
    private var anchor: (story: Instant, clock: Instant)
    private var ppm: Int64 = 0

    var replica: Replica<StoryDigest, JobPolicy>?
    var run: UInt64 = 0
    /// The file beside the record, and the cluster for which it counts.
    var outlived: (cluster: ClusterID?, survivors: [NodeID]) = (nil, [])
    /// The file `leaving`, which names an identity.
    var leaving: NodeID?
    var writing: Record?
    var writeDue = Instant.never
    var disk = Disk.good
    var jobMemory: JobMemory?
    var page = Answer.unsure
    /// Whether its process is paused. Messages wait meanwhile.
    var isPaused = false
    var inbox: [Letter] = []
    /// Whether its process ends as soon as it may, and leaves its lease page.
    var isRestarting = false
    /// The protocol versions of its release.
    var versions = ProtocolVersion.supported
    /// Whether its programs hold its leadership, and whether they were asked to end.
    var isHeld = false
    var isAsked = false
    /// The latest end of a lease that these programs have read. They may need until then to end.
    var jobUntil = Instant.zero
    /// Whether it has units for the leader; nil in a story without a job, or for an older release.
    var hasJob: Bool?
    /// The names of its units, if the story gives them.
    var units: [Inventory.Item] = []
    /// What its replica knows about the job.
    var job = LocalJob()
    /// Whether it ignores the tag for future voters, as release 0.1.0 does.
    var isOutdated = false
    /// How much longer its messages take than those of other hosts.
    var distance = Span.zero

    enum Disk: String {
        case good, slow, failing
    }

    init(label: String, number: Int, member: MemberEntry, record: Record) {
        self.label = label
        self.number = number
        self.member = member
        self.record = record
        anchor = (.zero, .zero + .milliseconds(1_000_000 * (number + 1)))
    }

    /// The time on this host's clock.
    func clock(_ now: Instant) -> Instant {
        let gone = (now - anchor.story).nanoseconds
        return anchor.clock + Span(nanoseconds: gone + gone * ppm / 1_000_000)
    }

    /// The time of the story at which this host's clock shows `instant`.
    func story(_ instant: Instant) -> Instant {
        if instant == .never { return .never }
        let ahead = (instant - anchor.clock).nanoseconds
        guard ppm != 0 else { return anchor.story + Span(nanoseconds: ahead) }
        // Rounded up: the clock must show that instant by then.
        return anchor.story + Span(nanoseconds: ahead * 1_000_000 / (1_000_000 + ppm) + 2)
    }

    /// Changes the rate of the clock from now on. Its time does not jump.
    func slew(_ ppm: Int64, from now: Instant) {
        anchor = (now, clock(now))
        self.ppm = ppm
    }

    /// Whether an application on this host believes that it leads.
    func leads(_ now: Instant) -> Bool {
        page.standing == .leader && page.validUntil > clock(now)
    }

    /// Ends the process. The lease page stays, because it is not part of the process.
    func die() {
        replica = nil
        writing = nil
        writeDue = .never
        inbox = []
        isPaused = false
        isRestarting = false
    }
}

extension Host {
    /// The slot and the epoch of the newest decree on its disk.
    var slot: Slot { record.decided?.slot ?? 0 }
    var epoch: UInt64 { record.decided?.epoch ?? 0 }

    /// A member by that decree.
    func member(named name: String) -> MemberEntry? { record.decided?.state.member(named: name) }

    /// How a diagram draws its line now.
    var line: Diagram.Line {
        if replica == nil { return .down }
        if isPaused { return .paused }
        return switch page.standing {
        case .leader: .leads
        case .follower: .follows
        case .unsure: .unsure
        }
    }
}
