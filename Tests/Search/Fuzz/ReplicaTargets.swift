// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import GoldenFile
import JobTypes
import Paxos
import RecordFormat
import Wire
import Placement

/// Four hosts found a cluster, one more joins, and operators send commands. The messages, decrees
/// and records are examples for several targets.
struct Rehearsal {
    static let played = Rehearsal()
    static let nodes = (1...4).map { node("db\($0)", UInt8(0xA0 + $0)) }

    struct Sent {
        var from: Int
        var to: Int
        var message: Message
        var bytes: [UInt8]
    }

    /// A host at one moment.
    struct Scene {
        var replica: Replica<ToyDigest, JobPolicy>
        var now: Instant
    }

    private(set) var messages: [Sent] = []
    private(set) var decrees: [Decree] = []
    private(set) var records: [Record] = []
    private(set) var scenes: [Scene] = []
    private var replicas = (0..<4).map { Replica<ToyDigest, JobPolicy>(seed: UInt64($0)) }
    private var mail: [Sent] = []
    private var now = Instant(nanoseconds: 1_000_000_000)

    static let commands: [Command] = [
        .settings([.maxVoters: 5]), .admit(name: "db9", role: .observer),
        .set(name: "db2", MemberChange(priority: 50)), .drain(name: "db3"), .undrain(name: "db3"),
        .pause(milliseconds: 50), .resume, .transfer(to: "db2"),
        .set(name: "db3", MemberChange(role: .observer)),
        .replace(name: "db3", by: "db4"), .remove(name: "db4"), .transfer(to: nil),
    ]

    private init() {
        let founders = Self.nodes.prefix(3).enumerated().map { index, node in
            InitialList.Entry(name: node.name, addresses: ["10.0.0.\(index + 1):7377"])
        }
        for host in 0..<4 {
            let record = Record(
                node: Self.nodes[host],
                origin: host < 3 ? .bootstrap(InitialList(founders)) : .join
            )
            let recovered = Recovered(
                record: record,
                member: MemberEntry(id: record.node, addresses: ["10.0.0.\(host + 1):7377"]),
                clusterName: "prod-db",
                settings: Settings(),
                run: UInt64(host + 1)
            )
            step(host, .started(recovered))
        }
        scenes = replicas.map { Scene(replica: $0, now: now) }
        for host in 0..<4 {
            for other in 0..<4 where other != host {
                step(host, .connected(Self.nodes[other]))
            }
        }
        pass(.milliseconds(3000))
        for (number, command) in Self.commands.enumerated() {
            let id = RequestID(UInt64(number + 1))
            step(number % 3, .asked(.command(Ask(id: id, command: command, force: true))))
            pass(.milliseconds(700))
            scenes += replicas.map { Scene(replica: $0, now: now) }
        }
    }

    private mutating func step(_ host: Int, _ input: Input) {
        let effects = replicas[host].step(input, at: now)
        // Records are stored at once.
        for record in effects.records {
            if host == 0 { records.append(record) }
            if let decree = record.decided, !decrees.contains(decree) { decrees.append(decree) }
            step(host, .stored(record.id))
        }
        for envelope in effects.messages { post(envelope, from: host) }
    }

    private mutating func post(_ envelope: Envelope, from host: Int) {
        guard let to = Self.nodes.firstIndex(of: envelope.to) else { return }
        let message = envelope.message
        let sent = Sent(from: host, to: to, message: message, bytes: message.encoded)
        mail.append(sent)
        messages.append(sent)
    }

    /// Lets time pass. A message takes a millisecond.
    private mutating func pass(_ span: TimeSpan) {
        let end = now + span
        while now < end {
            now = now + .milliseconds(1)
            let arrived = mail
            mail = []
            for sent in arrived {
                let input = Input.received(
                    sent.message,
                    from: Self.nodes[sent.from],
                    session: .zero
                )
                step(sent.to, input)
            }
            for host in replicas.indices where replicas[host].deadline.map({ $0 <= now }) ?? false {
                step(host, .deadline)
            }
        }
    }
}

extension FuzzTarget {
    /// Inputs in any order from members that break the protocol.
    ///
    /// The first byte selects the host and the moment. Each step has eight bytes: the kind of
    /// input, two numbers, a place in a message, and the byte to write there.
    static let replica = FuzzTarget(
        name: "replica",
        examples: {
            let steps = Rehearsal.played.messages.count / 30
            return (0..<30).map { start in
                [UInt8(start)]
                    + (0..<30).flatMap { step -> [UInt8] in
                        let number = start * steps + step
                        let high = UInt8(number >> 8 & 255)
                        let low = UInt8(number & 255)
                        return [UInt8(step % 8), high, low, 255, 255, 0, 0, 1]
                    }
            }
        },
        read: { input in
            var input = InputBytes(input)
            let scenes = Rehearsal.played.scenes
            var host = HostUnderTest(scenes[Int(input.byte()) % scenes.count])
            while !input.isEmpty {
                let kind = input.byte()
                let number = input.word()
                let place = input.word()
                let value = input.byte()
                let time = input.word()
                host.pass(.microseconds(Int64(time)))
                switch kind % 8 {
                case 0, 1, 2, 3: host.hear(number, value, at: place)
                case 4: host.pass(.milliseconds(Int64(number)))
                case 5: host.store()
                case 6: host.ask(number)
                default: host.notice(number, value)
                }
            }
        }
    )
}

/// One host with its clock and its disk. It checks the properties that hold even if all others
/// break the protocol.
private struct HostUnderTest {
    private var replica: Replica<ToyDigest, JobPolicy>
    private var now: Instant
    private var writing: Record?
    private var promised = Ballot.zero
    private var slot: Slot = 0
    private var epoch: UInt64 = 0

    init(_ scene: Rehearsal.Scene) {
        replica = scene.replica
        now = scene.now
    }

    private mutating func step(_ input: Input) {
        let effects = replica.step(input, at: now)
        demand(effects.records.count <= 1, "\(effects.records.count) records at once")
        for record in effects.records {
            demand(writing == nil, "\(record.id) while another is written")
            demand(record.promised >= promised, "promised \(record.promised) after \(promised)")
            demand((record.decided?.slot ?? 0) >= slot, "back to \(record) from slot \(slot)")
            promised = record.promised
            slot = record.decided?.slot ?? 0
            writing = record
        }
        for envelope in effects.messages {
            demand(envelope.message.encoded.count <= Message.lengthLimit, "a message too long")
        }
        let answer = replica.answer(at: now)
        guard answer.standing == .leader, let decree = answer.decree else { return }
        demand(answer.validUntil > now, "a lease that has ended")
        demand(decree.epoch >= epoch, "epoch \(decree.epoch) after \(epoch)")
        epoch = decree.epoch
    }

    mutating func pass(_ span: TimeSpan) {
        now = now + span
        if let deadline = replica.deadline, deadline <= now { step(.deadline) }
    }

    /// A message of the rehearsal, with another byte at `place` if it is that long.
    mutating func hear(_ number: Int, _ value: UInt8, at place: Int) {
        let messages = Rehearsal.played.messages
        let sent = messages[number % messages.count]
        var message = sent.message
        if place < sent.bytes.count {
            var bytes = sent.bytes
            bytes[place] = value
            guard case .message(let changed)? = try? Message.decode(bytes, digest: ToyDigest.self)
            else { return }
            message = changed
        }
        step(.received(message, from: Rehearsal.nodes[sent.from], session: .zero))
    }

    mutating func store() {
        guard let record = writing else { return }
        writing = nil
        step(.stored(record.id))
    }

    mutating func ask(_ number: Int) {
        let commands = Rehearsal.commands
        let command = commands[number % commands.count]
        let id = RequestID(UInt64(1000 + number))
        step(.asked(.command(Ask(id: id, command: command, force: number & 0x100 != 0))))
    }

    mutating func notice(_ number: Int, _ value: UInt8) {
        let node = Rehearsal.nodes[number % 4]
        switch value % 5 {
        case 0: step(.unreachable(node))
        case 1: step(.located(node, address: "10.0.0.\(number % 256):7377"))
        case 2:
            var job = LocalJob()
            job.isHeld = number & 4 == 0
            step(.asked(.report(job)))
        case 3: step(.connected(node))
        default: step(.asked(number & 4 == 0 ? .stop : .restart(grace: .milliseconds(3000))))
        }
    }
}

extension FuzzTarget {
    static let message = FuzzTarget(
        name: "message",
        examples: { Rehearsal.played.messages.map(\.bytes) },
        read: { input in
            guard let arrival = try? Message.decode(input, digest: ToyDigest.self) else { return }
            switch arrival {
            case .message(let message):
                let again = try? Message.decode(message.encoded, digest: ToyDigest.self)
                demand(again == arrival, "\(message) becomes \(again as Any)")
            case .probe(let probe):
                demand(
                    (try? Message.decode(probe.encoded, digest: ToyDigest.self)) == arrival,
                    "\(probe)"
                )
            case .probeReply(let reply):
                demand(
                    (try? Message.decode(reply.encoded, digest: ToyDigest.self)) == arrival,
                    "\(reply)"
                )
            case .unusablePatch, .unknownKind: break
            }
        }
    )

    /// The input is read as a patch, and also as a decree for which a patch is made.
    static let patch = FuzzTarget(
        name: "patch",
        examples: {
            Rehearsal.played.decrees.flatMap {
                [DecreePatch(from: patchBase, to: $0).encoded, $0.bytes]
            }
        },
        read: { input in
            if let decree = try? Decree(decoding: input, digest: ToyDigest.self) {
                let made = DecreePatch(from: patchBase, to: decree)
                demand(made.apply(to: patchBase.bytes, digest: ToyDigest.self) == input, "\(made)")
            }
            guard input.count <= FieldWriter.lengthLimit else { return }
            var writer = FieldWriter()
            writer.put(1, input)
            var reader = FieldReader(writer.bytes)
            guard let field = try? reader.next(), let read = try? DecreePatch(field) else { return }
            demand(read.encoded == input, "\(read) has another encoding")
            guard let bytes = read.apply(to: patchBase.bytes, digest: ToyDigest.self) else {
                return
            }
            demand(bytes.count <= Decree.lengthLimit, "a result of \(bytes.count) bytes")
            demand(ToyDigest.digest(bytes) == read.result, "a result with another digest")
        }
    )

    private static let patchBase = PatchBase(Rehearsal.played.decrees[1])

    static let decree = FuzzTarget(
        name: "decree",
        examples: {
            let samples = [Sample.genesis, Sample.next, Sample.policies]
            return (samples + Rehearsal.played.decrees).map(\.bytes)
        },
        read: { input in
            guard let decree = try? Decree(decoding: input, digest: ToyDigest.self) else { return }
            let bytes = decree.state.encoded
            let again = try? Decree(decoding: bytes, digest: ToyDigest.self)
            demand(again?.state == decree.state, "\(decree.state) becomes \(again?.state as Any)")
        }
    )
}

/// A checksum that is always right, so that a changed byte reaches the decoder.
private struct RecordHash: DigestFunction, Checksum {
    static func digest(_ bytes: [UInt8]) -> Digest { ToyDigest.digest(bytes) }

    static func checksum(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](repeating: 0, count: checksumLength)
    }
}

extension FuzzTarget {
    /// The file `record`: the length of the first copy, then both copies.
    static let record = FuzzTarget(
        name: "record",
        examples: {
            Rehearsal.played.records.map { record in
                var record = record
                record.id = RecordID(2)
                var slots = RecordSlots<RecordHash>(a: RecordID(1), b: RecordID(1))
                let copy = slots.next(record).bytes
                return [UInt8(copy.count >> 8), UInt8(truncatingIfNeeded: copy.count)] + copy + copy
            }
        },
        read: { input in
            var input = InputBytes(input)
            let first = input.bytes(input.word())
            let second = input.all()
            let key = Rehearsal.nodes[0].key
            guard
                case .recovered(let record, var slots) = RecordReading<RecordHash>(
                    a: first,
                    b: second,
                    of: key
                )
            else { return }
            let (renewed, writes) = slots.renew(record)
            let again = RecordReading<RecordHash>(a: writes[0].bytes, b: writes[1].bytes, of: key)
            guard case .recovered(let read, _) = again else { fatalError("\(renewed) is \(again)") }
            demand(read == renewed, "\(renewed) becomes \(read)")
        }
    )
}
