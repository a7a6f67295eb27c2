// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A real replica with a disk and a lease page. Any message may be lost, so a crash between two
/// messages needs no step of its own.
struct ReplicaHost<R: Replicating>: Participant {
    let number: Int
    private let settings: Settings
    private let clocks: ClockBound
    let order: LocalRequest?
    private(set) var syncsLater = false
    private(set) var replica: R?
    private(set) var disk: Record
    private var writing: Record?
    private var page = Answer.unsure
    private var runs = 0
    /// The highest ballot of all promises, acceptances and grants. A crash does not change it.
    private var word = Ballot.zero

    /// Events other than messages.
    enum Cue: Hashable {
        /// The replica's deadline has come.
        case wake
        case store
        /// The process dies, and its page stays.
        case crash
        case restart
        case order
    }

    init(number: Int, disk: Record, settings: Settings, clocks: ClockBound, order: LocalRequest?) {
        self.number = number
        self.disk = disk
        self.settings = settings
        self.clocks = clocks
        self.order = order
    }

    mutating func syncLater() { syncsLater = true }

    func cues(at tick: Int) -> [Cue] {
        guard let replica else { return [.restart] }
        var cues: [Cue] = []
        if writing != nil { cues.append(.store) }
        if let due = replica.deadline, due <= ReplicaNodes.clock(number, tick: tick) {
            cues.append(.wake)
        }
        if order != nil, claims(at: tick) { cues.append(.order) }
        cues.append(.crash)
        return cues
    }

    static func cost(of cue: Cue) -> Budget {
        switch cue {
        case .crash: Budget(crashes: 1)
        case .order: Budget(orders: 1)
        default: Budget()
        }
    }

    /// Whether the page says that this host leads, even if the process is dead.
    func claims(at tick: Int) -> Bool {
        page.standing == .leader && page.validUntil > ReplicaNodes.clock(number, tick: tick)
    }

    mutating func handle(_ input: HostInput<Self>, at tick: Int) -> Outcome<ReplicaLetter> {
        var outcome = Outcome<ReplicaLetter>()
        let now = ReplicaNodes.clock(number, tick: tick)
        switch input {
        case .letter(.message(let message, let from, _, let since)):
            guard replica != nil else { break }
            let session = ReplicaNodes.clock(number, tick: since) + .microseconds(1)
            step(
                .received(message, from: ReplicaNodes.nodes[from], session: session),
                tick,
                &outcome
            )
        case .letter: break
        case .cue(.wake): step(.deadline, tick, &outcome)
        case .cue(.store): store(tick, &outcome)
        case .cue(.crash):
            replica = nil
            writing = nil
        case .cue(.restart): start(tick, &outcome)
        case .cue(.order):
            if let order { step(.asked(order), tick, &outcome) }
        }
        replica?.settleDown(at: now)
        return outcome
    }

    private mutating func start(_ tick: Int, _ outcome: inout Outcome<ReplicaLetter>) {
        runs += 1
        // A start writes the record again.
        disk.id = RecordID(disk.id.number + 1)
        let stands = claims(at: tick) && page.decree == disk.decided
        var recovered = Recovered(
            record: disk,
            member: MemberEntry(id: ReplicaNodes.nodes[number]),
            clusterName: ReplicaNodes.clusterName,
            settings: settings,
            run: UInt64(number * 100 + runs),
            inherited: stands ? page.validUntil : nil
        )
        recovered.own.clocks = clocks
        replica = R(seed: 0)
        step(.started(recovered), tick, &outcome)
        for (index, node) in ReplicaNodes.nodes.enumerated() where index != number {
            step(.connected(node), tick, &outcome)
        }
    }

    private mutating func step(
        _ input: Input,
        _ tick: Int,
        _ outcome: inout Outcome<ReplicaLetter>
    ) {
        let now = ReplicaNodes.clock(number, tick: tick)
        guard let effects = replica?.step(input, at: now) else { return }
        for effect in effects {
            switch effect {
            case .withdraw, .publish: publish(now, &outcome)
            case .write(let record): writing = record
            case .send(let envelope): send(envelope, tick, &outcome)
            case .emit(let event): hear(event, &outcome)
            }
        }
        if writing != nil, !syncsLater { store(tick, &outcome) }
    }

    private mutating func publish(_ now: Instant, _ outcome: inout Outcome<ReplicaLetter>) {
        guard var answer = replica?.answer(at: now) else { return }
        if answer.standing != .leader { answer.validUntil = .zero }
        if let violation = PageRules.violation(of: answer, after: page, disk: disk) {
            outcome.violation = violation
        }
        page = answer
        if page.standing == .leader, let decree = page.decree {
            outcome.letters.append(.hasLed(epoch: decree.epoch, by: number))
        }
    }

    /// The content of a message must be on disk (R4, sync before reply), and must not contradict an
    /// earlier message.
    private mutating func send(
        _ envelope: Envelope,
        _ tick: Int,
        _ outcome: inout Outcome<ReplicaLetter>
    ) {
        guard let to = ReplicaNodes.number(of: envelope.to) else { return }
        let since = envelope.message.isGreeting ? tick : 0
        outcome.letters.append(
            .message(envelope.message.plain, from: number, to: to, since: since)
        )
        let given: Ballot
        switch envelope.message.body {
        case .promise(let reply): given = reply.promise.ballot
        case .accepted(let reply):
            given = reply.accepted.ballot
            outcome.letters.append(.hasAccepted(given, reply.decree, by: number))
        case .ack(let ack) where ack.lease > .zero:
            given = ack.ballot
            if ack.lease > disk.maxLease {
                outcome.violation = Violation(
                    "durableThenSent",
                    "\(disk.node) grants \(ack.lease) and remembers \(disk.maxLease) at most"
                )
            }
        case .decided(let decree):
            outcome.letters.append(.holds(decree))
            return
        default: return
        }
        if given > disk.promised {
            outcome.violation = Violation(
                "durableThenSent",
                "\(disk.node) sends a message under \(given), on disk is \(disk.promised)"
            )
        }
        if given < word {
            outcome.violation = Violation(
                "promisesSurvive",
                "\(disk.node) sends a message under \(given) after \(word)"
            )
        }
        word = max(word, given)
    }

    private func hear(_ event: Event, _ outcome: inout Outcome<ReplicaLetter>) {
        outcome.told.append("\(ReplicaNodes.name(number)): \(event)")
        switch event {
        case .decided(let decree): outcome.letters.append(.holds(decree))
        case .contradiction, .chosenTwice, .olderImage, .olderImageOf, .copied, .otherCluster,
            .listsDiffer, .superseded,
            .foundedBefore, .notBlank:
            outcome.violation = Violation("noFalseAlarm", "\(disk.node): \(event)")
        default: break
        }
    }

    private mutating func store(_ tick: Int, _ outcome: inout Outcome<ReplicaLetter>) {
        guard let record = writing else { return }
        if record.promised < disk.promised {
            outcome.violation = Violation(
                "promisesSurvive",
                "\(record.node) forgets \(disk.promised) for \(record.promised)"
            )
        }
        disk = record
        writing = nil
        if let accepted = disk.accepted {
            outcome.letters.append(
                .hasAccepted(accepted.ballot, accepted.value.id, by: number)
            )
        }
        step(.stored(record.id), tick, &outcome)
    }
}

extension ReplicaHost {
    static func recipient(of letter: ReplicaLetter) -> Int? {
        if case .message(_, _, let to, _) = letter { to } else { nil }
    }

    static func isMark(_ letter: ReplicaLetter) -> Bool { recipient(of: letter) == nil }

    static func text(of letter: ReplicaLetter) -> String {
        switch letter {
        case .message(let message, let from, let to, _):
            "\(ReplicaNodes.name(from)) -> \(ReplicaNodes.name(to))  \(message)"
        case .hasAccepted(let ballot, _, let by): "\(ReplicaNodes.name(by)) has accepted \(ballot)"
        case .holds(let decree): "slot \(decree.slot) is decided: \(decree.leader) leads"
        case .hasLed(let epoch, let by): "\(ReplicaNodes.name(by)) has led epoch \(epoch)"
        }
    }

    func text(of cue: Cue) -> String {
        let name = ReplicaNodes.name(number)
        return switch cue {
        case .wake: "\(name) looks at its clock"
        case .store: "\(name) has it on disk"
        case .crash: "\(name) dies; its page stays"
        case .restart: "\(name) starts again"
        case .order: "\(name) is asked: \(order.map { "\($0)" } ?? "")"
        }
    }
}
