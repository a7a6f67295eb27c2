// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import GoldenFile
import JobTypes
import Paxos
import Testing

/// A message and its description, the source of a golden file. There is at least one of each kind.
struct MessageSample: CustomTestStringConvertible {
    let name: String
    let story: String
    var message: Message

    var testDescription: String { name }

    /// The ballot of most samples.
    static let ballot = Ballot(round: 3, owner: Sample.db1)
    static let older = Ballot(round: 2, owner: Sample.db2)
    static let sentAt = Instant(nanoseconds: 61_000_000_000)
    static let lease = TimeSpan.milliseconds(500)
    static let list = InitialList([
        .init(name: "db1", addresses: []), .init(name: "db2", addresses: []),
    ]).digest(ToyDigest.self)

    init(_ name: String, _ story: String, slot: Slot = 1, _ body: Message.Body) {
        self.name = name
        self.story = story
        let cluster = slot == 0 ? nil : Sample.genesis.cluster
        message = Message(cluster: cluster, slot: slot, body: body.withTicket)
    }

    static let all: [MessageSample] =
        beforeStanding + phases + leases + asking + changing + joining + tables + inventories
        + runs + named

    private static var named: [MessageSample] {
        var reason = JobReason(.missingPrograms(["api", "worker"]))
        reason.abortedHandover = "a.mount is busy"
        reason.sharedUnit = JobReason.SharedUnit(name: "b.service", chains: "x > b, y > b")
        let heartbeat = Heartbeat(
            ballot: ballot,
            slot: 1,
            sentAt: sentAt,
            lease: lease,
            leaseLeft: .milliseconds(430),
            table: [],
            hints: HeartbeatHints(job: JobState(.failed, reason: reason))
        )
        return [
            MessageSample(
                "heartbeat-job-reason",
                "A reason with all its parts.",
                .heartbeat(heartbeat)
            )
        ]
    }

    private static var inventories: [MessageSample] {
        let ack = InventoryUpdate(run: 7, topic: .timers, version: 3)
        var update = ack
        update.items = [.init("backup.timer", time: 1_700_000_000_000_000)]
        return [
            MessageSample("inventory", "A timer has run.", .inventory(update)),
            MessageSample("inventory-ack", "Version 3 has arrived.", .inventoryAck(ack)),
        ]
    }

    private static var runs: [MessageSample] {
        var job = JobState(.running)
        job.runs = [ScheduledRun(name: "backup.service", id: 60_000_000)]
        let heartbeat = Heartbeat(
            ballot: ballot,
            slot: 1,
            sentAt: sentAt,
            lease: lease,
            leaseLeft: .milliseconds(430),
            table: [true, false, nil].map {
                .init(writeNumber: 12, isHeard: true, hints: HostHints(hasJob: $0))
            },
            hints: HeartbeatHints(job: job)
        )
        let story = "A timer's service is at work on the leader."
        return [MessageSample("heartbeat-run", story, .heartbeat(heartbeat))]
    }

    private static var tables: [MessageSample] {
        var heartbeat = Heartbeat(
            ballot: ballot,
            slot: 1,
            sentAt: sentAt,
            lease: lease,
            leaseLeft: lease
        )
        heartbeat.tableVersion = 8
        heartbeat.changes = TableChanges(
            since: 7,
            entries: [
                .init(
                    index: 0,
                    entry: .init(writeNumber: 17, isHeard: true, hints: HostHints(hasJob: true))
                ),
                .init(
                    index: 1,
                    entry: .init(writeNumber: 12, isHeard: true, hints: HostHints(isReady: false))
                ),
                .init(
                    index: 2,
                    entry: .init(writeNumber: 3, isHeard: false, hints: HostHints(hasJob: false))
                ),
            ]
        )
        var ack = Ack(
            ballot: ballot,
            slot: 1,
            sentAt: sentAt,
            lease: lease,
            durableSlot: 1,
            writeNumber: 12
        )
        ack.tableVersion = 8
        var samples = [
            MessageSample(
                "heartbeat-changes",
                "Three entries are newer than version 7.",
                .heartbeat(heartbeat)
            ),
            MessageSample("ack-table-version", "db2 has version 8 of the table.", .ack(ack)),
        ]
        ack.hints.isReady = false
        ack.hints.isRecovering = true
        samples.append(MessageSample("ack-recovering", "db2 waits after a failure.", .ack(ack)))
        ack.hints.isSuspect = true
        samples.append(MessageSample("ack-suspect", "db2 is also suspect.", .ack(ack)))
        ack.alsoHears = [Sample.db3]
        ack.hints.alsoReady = [Sample.db3]
        samples.append(MessageSample("ack-also-ready", "db2 passes on db3's offer.", .ack(ack)))
        ack.hints.canStore = false
        samples.append(MessageSample("ack-unwritable", "db2's disk has failed.", .ack(ack)))
        var hello = Hello(run: 1, writeNumber: 12, heard: [], versions: ProtocolVersion.supported)
        hello.hints.canStore = false
        samples.append(MessageSample("hello-unwritable", "The disk has failed.", .hello(hello)))
        let failed = Heartbeat.TableEntry(writeNumber: 12, isHeard: true, hints: hello.hints)
        heartbeat.changes = TableChanges(since: 7, entries: [.init(index: 1, entry: failed)])
        let story = "The second member cannot store its state."
        samples.append(MessageSample("heartbeat-unwritable-change", story, .heartbeat(heartbeat)))
        heartbeat.changes = nil
        heartbeat.table = [.init(writeNumber: 17, isHeard: true), failed]
        samples.append(MessageSample("heartbeat-unwritable", story, .heartbeat(heartbeat)))
        var offer = Canvass()
        offer.hints.canRunJob = true
        samples.append(MessageSample("canvass-offer", "db3 can run the job.", .canvass(offer)))
        return samples
    }

    private static let beforeStanding = [
        MessageSample(
            "hello",
            "The first message of a session, in both directions (R23, copies and old images).",
            .hello(
                Hello(
                    run: 0xFEED_FACE_CAFE_BEEF,
                    writeNumber: 17,
                    heard: [
                        KnownWriteNumber(node: Sample.db2, number: 12),
                        KnownWriteNumber(node: Sample.db3, number: 3),
                    ],
                    versions: 1...2
                )
            )
        ),
        MessageSample(
            "hello-write-run",
            "The same to a host whose run has reported its write 12.",
            .hello(
                Hello(
                    run: 0xFEED_FACE_CAFE_BEEF,
                    writeNumber: 17,
                    heard: [KnownWriteNumber(node: Sample.db2, number: 12)],
                    versions: 1...1,
                    writeRun: 0xD15E_A5ED_0DDB_A115
                )
            )
        ),
        MessageSample(
            "hello-outlived",
            "The cluster of db1 has kept a leader although db3 was recovered (R25, recovery).",
            .hello(
                {
                    var hello = Hello(run: 7, writeNumber: 17, heard: [], versions: 1...1)
                    hello.outlived = [Sample.db3]
                    hello.generation = 9
                    return hello
                }()
            )
        ),
        MessageSample(
            "hello-apart",
            "db1 was recovered, and has run for 90 s since (R25, recovery).",
            .hello(
                {
                    var hello = Hello(run: 7, writeNumber: 17, heard: [], versions: 1...1)
                    hello.generation = 9
                    hello.timeSinceRecovery = .milliseconds(90_000)
                    return hello
                }()
            )
        ),
        MessageSample(
            "hello-retired-keys",
            "The cluster has changed its key twice.",
            .hello(
                {
                    var hello = Hello(run: 7, writeNumber: 17, heard: [], versions: 1...1)
                    hello.retiredKeys = [0xB2, 0xA1].map { [UInt8](repeating: $0, count: 32) }
                    return hello
                }()
            )
        ),
        MessageSample(
            "hello-resignation",
            "db1 abdicates, and lets its lease run out (R18, release).",
            .hello(
                {
                    var hello = Hello(run: 7, writeNumber: 17, heard: [], versions: 1...1)
                    hello.resignation = .steppedDown
                    return hello
                }()
            )
        ),
        MessageSample(
            "canvass",
            "db1 asks whether the voters would vote for it (R19, canvass).",
            .canvass(Canvass())
        ),
        MessageSample(
            "canvass-genesis",
            "The same before the first decree, with the digest of the list of names (R10, founding).",
            slot: 0,
            .canvass(Canvass(list: list, names: ["db1", "db2", "db3"]))
        ),
        MessageSample(
            "canvass-reply",
            "The reply of a voter whose grant to db2 lasts for another 120 ms.",
            .canvassReply(
                CanvassReply(
                    durableSlot: 1,
                    promised: older,
                    freeIn: .milliseconds(120),
                    serves: false
                )
            )
        ),
        MessageSample(
            "canvass-reply-blank",
            "The reply of a blank founder, with its entry and its list (R10, founding).",
            slot: 0,
            .canvassReply(
                CanvassReply(
                    durableSlot: 0,
                    promised: .zero,
                    freeIn: .zero,
                    serves: true,
                    blank: Blank(
                        member: Sample.member,
                        list: list,
                        names: ["db1", "db2", "db3"]
                    )
                )
            )
        ),
    ]

    private static let phases = [
        MessageSample(
            "prepare",
            "Phase 1a for slot 2.",
            .prepare(PrepareRequest(prepare: Prepare(ballot: ballot, slot: 2)))
        ),
        MessageSample(
            "prepare-genesis",
            "Phase 1a for slot 1 names the founders (R10, founding).",
            slot: 0,
            .prepare(
                PrepareRequest(
                    prepare: Prepare(ballot: ballot, slot: 1),
                    genesis: .init(ids: [Sample.db1, Sample.db2], list: list)
                )
            )
        ),
        MessageSample(
            "promise",
            "Phase 1b of an acceptor that has accepted nothing for slot 2.",
            .promise(
                PromiseReply(
                    promise: Promise(ballot: ballot, slot: 2, accepted: nil),
                    writeNumber: 18
                )
            )
        ),
        MessageSample(
            "promise-accepted",
            "Phase 1b of an acceptor that has accepted decree 2 under db2's ballot.",
            .promise(
                PromiseReply(
                    promise: Promise(
                        ballot: ballot,
                        slot: 2,
                        accepted: Proposal(ballot: older, value: Sample.next)
                    ),
                    writeNumber: 18
                )
            )
        ),
        MessageSample(
            "accept",
            "Phase 2a for decree 2, with a request for a grant of 500 ms (R11, Accept).",
            .accept(
                AcceptRequest(
                    accept: Accept(ballot: ballot, slot: 2, value: Sample.next),
                    sentAt: sentAt,
                    lease: lease
                )
            )
        ),
        MessageSample(
            "accepted",
            "Phase 2b.",
            .accepted(
                AcceptedReply(
                    accepted: Accepted(ballot: ballot, slot: 2),
                    decree: Sample.next.id,
                    sentAt: sentAt,
                    lease: lease,
                    writeNumber: 19
                )
            )
        ),
        MessageSample(
            "decided",
            "The newest decree, for a host that lags.",
            slot: 2,
            .decided(Sample.next)
        ),
    ]

    private static let leases = [
        MessageSample(
            "heartbeat",
            "The leader renews its lease, of which 430 ms are left (R15, heartbeats and grants).",
            .heartbeat(
                Heartbeat(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    leaseLeft: .milliseconds(430),
                    table: [
                        .init(writeNumber: 17, isHeard: true),
                        .init(writeNumber: 12, isHeard: true),
                        .init(writeNumber: 3, isHeard: false),
                    ]
                )
            )
        ),
        MessageSample(
            "heartbeat-applicant",
            "The same while a host waits for the approval of an operator.",
            .heartbeat(
                Heartbeat(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    leaseLeft: .milliseconds(430),
                    applicants: ["db4"]
                )
            )
        ),
        MessageSample(
            "heartbeat-decree",
            "The same to a voter that has not shown the leader's slot yet.",
            .heartbeat(
                Heartbeat(
                    ballot: ballot,
                    slot: 1,
                    decree: Digest([UInt8](repeating: 0xD1, count: Digest.length)),
                    sentAt: sentAt,
                    lease: lease,
                    leaseLeft: .milliseconds(430)
                )
            )
        ),
        MessageSample(
            "heartbeat-future-voter",
            "The same to a host that the next decree makes a voter.",
            .heartbeat(
                Heartbeat(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    leaseLeft: .milliseconds(430),
                    isForFutureVoter: true
                )
            )
        ),
        MessageSample(
            "prepare-future-voter",
            "The request for the promise of that host.",
            .prepare(
                PrepareRequest(prepare: Prepare(ballot: ballot, slot: 2), isForFutureVoter: true)
            )
        ),
        MessageSample(
            "ack",
            "A grant, which returns the time and the lease of the heartbeat.",
            .ack(
                Ack(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    durableSlot: 1,
                    writeNumber: 12
                )
            )
        ),
        MessageSample(
            "ack-observer",
            "The reply of an observer, which grants nothing. It hears db2, which the decree has as down.",
            .ack(
                Ack(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: .zero,
                    durableSlot: 1,
                    writeNumber: 3,
                    alsoHears: [Sample.db2]
                )
            )
        ),
        MessageSample(
            "ack-leader-moved",
            "A grant of a voter that hears the leader at an address that the decree lacks.",
            .ack(
                Ack(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    durableSlot: 1,
                    writeNumber: 12,
                    leaderAddress: "192.0.2.9:7377"
                )
            )
        ),
        MessageSample(
            "ack-unready",
            "A grant of a voter that is not ready.",
            .ack(
                Ack(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    durableSlot: 1,
                    writeNumber: 12,
                    hints: AckHints(isReady: false)
                )
            )
        ),
        MessageSample(
            "heartbeat-unready",
            "The leader reports that the second member is not ready.",
            .heartbeat(
                Heartbeat(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    leaseLeft: .milliseconds(430),
                    table: [true, false, true].map {
                        .init(writeNumber: 12, isHeard: true, hints: HostHints(isReady: $0))
                    }
                )
            )
        ),
        MessageSample(
            "ack-units",
            "A grant of a voter that has units for the leader.",
            .ack(
                Ack(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    durableSlot: 1,
                    writeNumber: 12,
                    hints: AckHints(hasJob: true)
                )
            )
        ),
        MessageSample(
            "heartbeat-job",
            "The job has failed. The second member has no units, and the third has not been heard.",
            .heartbeat(
                Heartbeat(
                    ballot: ballot,
                    slot: 1,
                    sentAt: sentAt,
                    lease: lease,
                    leaseLeft: .milliseconds(430),
                    table: [true, false, nil].map {
                        .init(writeNumber: 12, isHeard: true, hints: HostHints(hasJob: $0))
                    },
                    hints: HeartbeatHints(
                        job: JobState(
                            .failed,
                            unit: "app.service",
                            reason: JobReason(.other("signal")),
                            movesAt: sentAt + .seconds(18)
                        )
                    )
                )
            )
        ),
        MessageSample(
            "release",
            "db1 gives up leadership, and names db2 as the next leader (R18, release).",
            slot: 2,
            .release(BallotRelease(ballot: ballot, successor: Sample.db2))
        ),
        MessageSample(
            "release-unfit",
            "db1 gives up leadership, because its disk has failed.",
            slot: 2,
            .release(BallotRelease(ballot: ballot, successor: nil, isUnfit: true))
        ),
        MessageSample(
            "refuse",
            "A refusal, because a higher ballot was promised.",
            .refuse(
                Refusal(ballot: older, promised: ballot, freeIn: lease, reason: .promised)
            )
        ),
    ]

    static let ticket = Ticket(
        ballot: Ballot(round: 2, owner: Sample.db1),
        sentAt: .zero + .milliseconds(1500)
    )

    private static var repeated: Ask {
        var ask = Ask(id: RequestID(0x7E57), command: .drain(name: "db2"))
        ask.attempt = Attempt(ticket: ticket, since: 1, mayBeProposed: true)
        return ask
    }

    private static let asking = [
        MessageSample(
            "ask-repeated",
            "A command is repeated for a leader that has restarted.",
            .ask(repeated)
        ),
        MessageSample(
            "canvass-reply-resumed",
            "A voter has accepted a decree that ends the pause of slot 1.",
            .canvassReply(
                CanvassReply(
                    durableSlot: 1,
                    promised: ticket.ballot,
                    freeIn: .zero,
                    serves: true,
                    endedPause: 1
                )
            )
        ),
        MessageSample(
            "ask-transfer",
            "An operator on db2 asks for a transfer to db2.",
            .ask(Ask(id: RequestID(0x7E57), command: .transfer(to: "db2")))
        ),
        MessageSample(
            "answer-done",
            "Done, by decree 2.",
            slot: 2,
            .answer(AskAnswer(id: RequestID(0x7E57), outcome: .done(slot: 2)))
        ),
        MessageSample(
            "answer-refused",
            "A refused command, with the reason.",
            .answer(
                AskAnswer(
                    id: RequestID(0x7E57),
                    outcome: .refused("db3 is an observer: make it a voter first")
                )
            )
        ),
        MessageSample(
            "answer-postponed",
            "A command that is refused for now, with the reason.",
            .answer(
                AskAnswer(
                    id: RequestID(0x7E57),
                    outcome: .postponed("db3 is not heard or lags; wait until it is back")
                )
            )
        ),
        MessageSample(
            "answer-no-leader",
            "The receiver of the command does not lead.",
            .answer(AskAnswer(id: RequestID(0x7E57), outcome: .noLeader))
        ),
    ]

    private static func ask(
        _ name: String,
        _ story: String,
        _ command: Command,
        force: Bool = false
    ) -> MessageSample {
        MessageSample(
            "ask-" + name,
            story,
            .ask(Ask(id: RequestID(0x7E58), command: command, force: force))
        )
    }

    private static let changing = [
        ask("add", "A host may join, as a witness.", .admit(name: "db4", role: .witness)),
        ask(
            "remove",
            "Remove db3, although no spare host is left.",
            .remove(name: "db3"),
            force: true
        ),
        ask("replace", "db4 takes the place of db3.", .replace(name: "db3", by: "db4")),
        ask(
            "set",
            "A change of a member's whole entry.",
            .set(
                name: "db2",
                MemberChange(
                    role: .voter,
                    priority: 50,
                    addresses: ["10.0.0.9:7377"],
                    labels: [Label(key: "url", value: "postgres://10.0.0.9")]
                )
            )
        ),
        ask(
            "set-empty",
            "Remove the labels of a member, and change nothing else.",
            .set(name: "db2", MemberChange(labels: []))
        ),
        ask("set-settings", "A change of all settings of the cluster.", .settings(everything)),
        ask("drain", "db1 must give up leadership, and may not lead again.", .drain(name: "db1")),
        ask("undrain", "db1 may lead again.", .undrain(name: "db1")),
        ask("pause", "For a minute only the last leader may lead.", .pause(milliseconds: 60_000)),
        ask("resume", "The end of a pause.", .resume),
    ]

    private static let joining = [
        MessageSample(
            "join",
            "db1 asks to join as a voter. It supports versions 1 to 2.",
            .join(Join(member: Sample.member, versions: 1...2))
        ),
        MessageSample("join-not-leader", "Ask the leader.", .joinAnswer(.notLeader)),
        MessageSample(
            "join-watched",
            "The host will replace the member that had its name.",
            .joinAnswer(.watched)
        ),
        MessageSample(
            "join-refused",
            "The host may not join, with the reason.",
            .joinAnswer(.refused("db4 was not announced"))
        ),
        MessageSample(
            "decided-policies",
            "A decree with unusual values in all fields.",
            slot: 2,
            .decided(Sample.policies)
        ),
        MessageSample(
            "decided-longer-lease",
            "A decree with a longer lease in force than the set one, which comes first.",
            slot: 2,
            .decided(Sample.longerLease)
        ),
    ]

    private static let everything: SettingsChange = [
        .lease: 300, .heartbeat: 60, .drift: 500, .autoPromote: 0, .autoReplace: 0, .maxVoters: 5,
        .downAfter: 4000, .admission: Admission.approve.number, .preemptAfter: 30_000,
        .protocolVersion: 1,
    ]
}

extension Message.Body {
    /// The body with the ticket that every command and answer has on the wire.
    var withTicket: Message.Body {
        switch self {
        case .ask(var ask):
            ask.attempt = ask.attempt ?? Attempt(ticket: MessageSample.ticket, since: 1)
            return .ask(ask)
        case .answer(var answer):
            answer.ticket = MessageSample.ticket
            return .answer(answer)
        default: return self
        }
    }
}
