// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// The world of a story: a few hosts, with no randomness. Each message takes one millisecond and
/// each sync half a millisecond, unless the story changes that.
///
/// It is the smallest shell that a replica can have. It tells what happens in lines, as the stories
/// in `Tests/Unit/ElectionTests/testdata` have them, and draws it if a scenario wants a diagram.
final class Stage {
    var hosts: [Host] = []
    var now = Instant.zero
    var letters: [Letter] = []
    /// Messages that the story holds back.
    var heldBack: [Letter] = []
    /// Which messages are held back and which are lost: `n1>n2 kind`.
    var holding: [Rule] = []
    var cuts: [Rule] = []
    var settings = Settings()
    var limits = Limits()
    var lines: [String] = []
    /// The kinds of messages that the lines and the diagram leave out.
    var hiddenKinds = usual
    static let usual: Set = ["hello", "heartbeat", "ack"]
    private var runs: UInt64 = 0
    /// When the newest session between two runs began.
    private var sessions: [Set<UInt64>: Instant] = [:]
    var requests: UInt64 = 0

    /// How long a message takes.
    var trip = Span.milliseconds(1)
    /// How long a sync takes.
    var sync = Span.microseconds(500)

    /// The decree of each slot, and the leader of each epoch.
    private(set) var decrees: [Slot: Decree] = [:]
    var leaders: [UInt64: NodeID] = [:]

    var diagram = Diagram(columns: [], showsTime: true, lines: [])
    var diagramStart = Instant.zero
    /// The run and the number of each message that has arrived in the diagram.
    var drawn: Set<[UInt64]> = []
    var claims: [Claim] = []

    func host(_ label: some StringProtocol) -> Host? { hosts.first { $0.label == label } }

    func annotate(_ text: String) {
        let tenths = now.nanoseconds / 100_000
        var time = "\(tenths / 10).\(tenths % 10)"
        time = String(repeating: " ", count: max(0, 6 - time.count)) + time
        lines.append("\(time)  \(text)")
    }

    /// Tells what a host does, or what happens to it.
    func annotate(_ host: Host, _ mark: Diagram.Mark?, _ text: String) {
        annotate("\(host.label) \(text)")
        if let mark { draw(.mark(mark, text), on: host) }
    }

    private func annotate(_ letter: Letter, _ fate: Diagram.Fate, _ remark: String = "") {
        guard !hiddenKinds.contains(letter.kind) else { return }
        annotate(letter.text + remark)
        // The diagram has each message once, even if it is sent several times.
        let isNew =
            fate == .came || fate == .cameLate
            ? drawn.insert([letter.fromRun, letter.envelope.number]).inserted
            : letter.envelope.attempt == 0 && letter.toRun != 0
        guard isNew else { return }
        let label = letter.envelope.message.body.caption
        draw(.arrow(from: letter.from.number, label, fate), on: letter.to)
    }

    // Processes.

    /// Adds a host. Its clock is far ahead of that of the host before it.
    func add(_ label: String, _ member: MemberEntry, _ record: Record) {
        hosts.append(Host(label: label, number: hosts.count, member: member, record: record))
    }

    func start(_ host: Host) {
        runs += 1
        host.die()
        host.run = runs
        host.record.id = RecordID(host.record.id.number + 1)
        var inherited: Instant?
        if host.leads(now), let decided = host.record.decided, host.page.decree == decided {
            inherited = host.page.validUntil
        } else {
            host.page = .unsure
        }
        host.replica = Replica(seed: runs)
        var recovered = Recovered(
            record: host.record,
            member: host.member,
            clusterName: "story",
            settings: settings,
            run: host.run,
            inherited: inherited
        )
        recovered.own.versions = host.versions
        recovered.own.limits = limits
        if host.outlived.cluster == host.record.cluster {
            recovered.outlived = host.outlived.survivors
        }
        recovered.hasAskedToLeave = host.leaving == host.member.id
        recovered.savedPolicy = host.jobMemory?.text ?? ""
        host.job = LocalJob()
        step(host, .started(recovered))
        if let hasJob = host.hasJob {
            updateJob(host) {
                $0.hasJob = hasJob
                $0.units = host.units
            }
        }
        greetAll(host)
    }

    /// Sets up sessions with all other hosts.
    func greetAll(_ host: Host) {
        for other in hosts where other !== host && other.replica != nil {
            greet(host, other)
            greet(other, host)
        }
    }

    /// Sends the first message over a new session.
    private func greet(_ from: Host, _ to: Host) {
        guard from.member.id != to.member.id else { return }
        sessions[[from.run, to.run]] = now
        step(from, .connected(to.member.id))
    }

    func step(_ host: Host, _ input: Input) {
        guard let effects = host.replica?.step(input, at: host.clock(now)) else { return }
        if let memory = host.replica?.policy.memory, memory.epoch > 0 { host.jobMemory = memory }
        host.outlived = (host.record.cluster, host.replica?.outlived ?? [])
        host.leaving = host.replica?.hasAskedToLeave == true ? host.member.id : nil
        for effect in effects { carryOut(host, effect) }
        if host.isRestarting, host.replica?.mayRestart(at: host.clock(now)) ?? false {
            annotate(host, .crashes, "ends for a restart")
            return host.die()
        }
        passJobState(host)
        let isAsked = host.isHeld && host.replica?.handsOver ?? false
        guard isAsked != host.isAsked else { return }
        host.isAsked = isAsked
        if isAsked {
            annotate(host, .says, "asks its programs to end")
        } else if host.isHeld {
            annotate(host, .says, "calls the hand-over off")
        }
    }

    /// In a story the units of a leader always run.
    private func passJobState(_ host: Host) {
        guard let hasJob = host.hasJob, let replica = host.replica else { return }
        let lacksService = host.job.hasJob == true && replica.placement.lacksServiceHere
        let kind: JobState.Kind =
            (hasJob && !lacksService) || host.isHeld
            ? .running : replica.jobExists ? .absent : .none
        if kind != host.job.state?.kind { updateJob(host) { $0.state = JobState(kind) } }
    }

    func updateJob(_ host: Host, _ change: (inout LocalJob) -> Void) {
        change(&host.job)
        step(host, .asked(.report(host.job)))
    }

    private func carryOut(_ host: Host, _ effect: Effect) {
        switch effect {
        case .withdraw:
            annotate(host, nil, "withdraws its answer")
            publish(host)
        case .write(let record):
            host.writing = record
            host.writeDue = host.disk == .slow ? .never : now + sync
        case .send(let envelope): send(host, envelope)
        case .publish: publish(host)
        case .emit(let event): drawEvent(host, event)
        }
    }

    private func drawEvent(_ host: Host, _ event: Event) {
        annotate(host, event.mark, "\(event)")
        switch event {
        case .stopped, .storageFailed, .removed, .superseded:
            host.die()
            host.page = .unsure
        case .decided(let decree):
            if decrees.updateValue(decree, forKey: decree.slot) ?? decree != decree {
                annotate("TWO DECREES in slot \(decree.slot)")
            }
        case .leads(let epoch):
            let id = host.member.id
            if leaders.updateValue(id, forKey: epoch) ?? id != id {
                annotate("TWO LEADERS of epoch \(epoch)")
            }
        default: break
        }
    }

    private func publish(_ host: Host) {
        guard let answer = host.replica?.answer(at: host.clock(now)) else { return }
        host.page = answer
        guard host.leads(now) else { return }
        for other in hosts where other !== host && other.leads(now) {
            annotate("TWO LEASES: \(host.label) and \(other.label)")
        }
        if host.isHeld { host.jobUntil = max(host.jobUntil, answer.validUntil) }
        for other in hosts where other !== host && other.jobUntil > other.clock(now) {
            annotate("TWO JOBS: \(host.label) leads while the programs of \(other.label) may run")
        }
    }

    private func send(_ from: Host, _ envelope: Envelope) {
        for to in hosts where to.member.id == envelope.to && to !== from {
            let letter = Letter(
                from: from,
                to: to,
                fromRun: from.run,
                toRun: to.replica == nil ? 0 : to.run,
                session: to.clock(sessions[[from.run, to.run]] ?? now),
                envelope: envelope,
                due: now + trip + from.distance
            )
            if cuts.contains(where: { $0.matches(letter) }) {
                annotate(letter, .lost, " (lost)")
            } else if holding.contains(where: { $0.matches(letter) }) {
                annotate(letter, .underWay, " (held)")
                heldBack.append(letter)
            } else {
                letters.append(letter)
            }
        }
    }

    // Time.

    /// The next event that needs no command.
    private enum Next {
        case letter(Int)
        case stored(Host)
        case deadline(Host)
    }

    private func next() -> (at: Instant, what: Next)? {
        var first: (at: Instant, what: Next)?
        func offer(_ at: Instant, _ what: Next) {
            if at < first?.at ?? .never { first = (at, what) }
        }
        for index in letters.indices { offer(letters[index].due, .letter(index)) }
        for host in hosts {
            offer(host.writeDue, .stored(host))
            if !host.isPaused, let deadline = host.replica?.deadline {
                offer(max(now, host.story(deadline)), .deadline(host))
            }
        }
        return first
    }

    /// Lets this much time pass.
    func advance(_ span: Span) {
        let end = now + span
        while let next = next(), next.at <= end { happen(next.at, next.what) }
        now = end
    }

    /// Lets time pass until no message and no write is under way.
    func settle() {
        let isSettled = run(
            until: letters.isEmpty && hosts.allSatisfy { $0.writeDue == .never }
        )
        if !isSettled { annotate("DOES NOT SETTLE") }
    }

    /// Lets time pass until the condition holds. Returns false if it does not hold within a minute.
    @discardableResult
    func run(until isSo: @autoclosure () -> Bool) -> Bool {
        let end = now + .milliseconds(60_000)
        while !isSo() {
            guard let next = next(), next.at <= end else { return false }
            happen(next.at, next.what)
        }
        return true
    }

    private func happen(_ at: Instant, _ what: Next) {
        now = max(now, at)
        switch what {
        case .letter(let index): arrive(letters.remove(at: index))
        case .stored(let host): stored(host)
        case .deadline(let host): step(host, .deadline)
        }
    }

    /// Delivers a message. If the run of its sender or its receiver has ended,
    /// it cannot be decrypted.
    func arrive(_ letter: Letter) {
        let to = letter.to
        guard to.replica != nil, to.run == letter.toRun else {
            return annotate(letter, .lost, " (not received)")
        }
        if to.isPaused { return to.inbox.append(letter) }
        annotate(letter, now > letter.due ? .cameLate : .came)
        var message = letter.envelope.message
        if to.isOutdated { message.body.dropFutureVoterTag() }
        step(to, .received(message, from: letter.from.member.id, session: letter.session))
    }

    private func stored(_ host: Host) {
        guard let record = host.writing else { return }
        host.writing = nil
        host.writeDue = .never
        if host.disk == .failing { return step(host, .storageFailed) }
        drawWrite(host, record)
        host.record = record
        step(host, .stored(record.id))
    }
}
