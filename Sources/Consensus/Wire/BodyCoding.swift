// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// A decree is sent as the same bytes that were received (R11, Accept). It contains its slot, so an
// Accept has no field for the slot.

extension PrepareRequest {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.ballot, prepare.ballot)
        row.put(Tag.openSlot, number: prepare.slot)
        if let genesis {
            let count = genesis.ids.count
            invariant(count <= ClusterState.memberLimit, "\(count) founders")
            row.put(Tag.list, genesis.list)
            for id in genesis.ids { row.put(Tag.founder, id) }
        }
        if isForFutureVoter { row.put(Tag.futureVoter, true) }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        let prepare = Prepare(
            ballot: try row.ballot(Tag.ballot),
            slot: try row.number(Tag.openSlot)
        )
        var genesis: Genesis?
        if let list = try row.digest(ifAny: Tag.list) {
            let ids = try row.list(Tag.founder, atMost: ClusterState.memberLimit) {
                field throws(FieldError) in try NodeID(field)
            }
            genesis = Genesis(ids: ids, list: list)
        }
        self.init(
            prepare: prepare,
            genesis: genesis,
            isForFutureVoter: try row.isSet(Tag.futureVoter)
        )
    }
}

extension PromiseReply {
    func encode(into row: inout FieldWriter, patch: [UInt8]?) {
        row.put(Tag.ballot, promise.ballot)
        row.put(Tag.openSlot, number: promise.slot)
        if let accepted = promise.accepted {
            row.put(Tag.decree, patch ?? accepted.value.bytes)
            row.put(Tag.acceptedBallot, accepted.ballot)
        }
        row.put(Tag.writeNumber, number: writeNumber)
    }

    init<Hash: DigestFunction>(
        from row: inout FieldCursor,
        digest: Hash.Type
    ) throws(WireError) {
        let ballot = try row.ballot(Tag.ballot)
        let slot = try row.number(Tag.openSlot)
        var accepted: Proposal<Decree>?
        if let decree = try row.decree(ifAny: Tag.decree, digest: digest) {
            let under = try row.ballot(Tag.acceptedBallot)
            // The accepted decree must be for the promised slot, under a ballot no higher than the
            // promise.
            guard decree.slot == slot else { throw .fields(.value(tag: Tag.decree)) }
            guard under <= ballot else { throw .fields(.value(tag: Tag.acceptedBallot)) }
            accepted = Proposal(ballot: under, value: decree)
        }
        self.init(
            promise: Promise(ballot: ballot, slot: slot, accepted: accepted),
            writeNumber: try row.number(Tag.writeNumber)
        )
    }
}

extension AcceptRequest {
    func encode(into row: inout FieldWriter, patch: [UInt8]?) {
        let decree = accept.value
        invariant(accept.slot == decree.slot, "slot \(accept.slot), decree \(decree.slot)")
        row.put(Tag.ballot, accept.ballot)
        row.put(Tag.decree, patch ?? decree.bytes)
        row.put(Tag.sentAt, sentAt)
        row.put(Tag.lease, lease)
    }

    init<Hash: DigestFunction>(
        from row: inout FieldCursor,
        digest: Hash.Type
    ) throws(WireError) {
        let ballot = try row.ballot(Tag.ballot)
        let decree = try row.decree(Tag.decree, digest: digest)
        self.init(
            accept: Accept(ballot: ballot, slot: decree.slot, value: decree),
            sentAt: try row.instant(Tag.sentAt),
            lease: try row.span(Tag.lease)
        )
    }
}

extension AcceptedReply {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.ballot, accepted.ballot)
        row.put(Tag.openSlot, number: accepted.slot)
        row.put(Tag.decreeID, decree)
        row.put(Tag.sentAt, sentAt)
        row.put(Tag.lease, lease)
        row.put(Tag.writeNumber, number: writeNumber)
    }

    init(from row: inout FieldCursor) throws(WireError) {
        self.init(
            accepted: Accepted(
                ballot: try row.ballot(Tag.ballot),
                slot: try row.number(Tag.openSlot)
            ),
            decree: try row.digest(Tag.decreeID),
            sentAt: try row.instant(Tag.sentAt),
            lease: try row.span(Tag.lease),
            writeNumber: try row.number(Tag.writeNumber)
        )
    }
}

// Most traffic consists of Heartbeat and Ack, whose fields have a fixed width.

/// The high bit of an entry means "the leader hears this member". Write numbers are below 2⁶².
private let heardBit: UInt64 = 1 << 63

extension Heartbeat {
    func encode(into row: inout FieldWriter) {
        invariant(table.count <= ClusterState.memberLimit, "a table of \(table.count)")
        row.put(Tag.ballot, ballot)
        row.put(Tag.openSlot, number: slot)
        if let decree { row.put(Tag.decreeID, decree) }
        row.put(Tag.sentAt, sentAt)
        row.put(Tag.lease, lease)
        row.put(Tag.leaseLeft, leaseLeft)
        if !table.isEmpty { row.put(Tag.table, table.encoded) }
        for name in applicants { row.put(Tag.applicant, name) }
        if isForFutureVoter { row.put(Tag.futureVoter, true) }
        let unready = table.indices.filter { !table[$0].isReady }.map { UInt8($0) }
        if !unready.isEmpty { row.put(Tag.unready, unready) }
        row.put(units: table.map(\.hasJob))
        if let job { row.put(Tag.job, job.encode) }
        guard let tableVersion else { return }
        row.put(Tag.tableVersion, number: tableVersion)
        changes?.encode(into: &row, version: tableVersion)
    }

    init(from row: inout FieldCursor) throws(WireError) {
        self.init(
            ballot: try row.ballot(Tag.ballot),
            slot: try row.number(Tag.openSlot),
            decree: try row.digest(ifAny: Tag.decreeID),
            sentAt: try row.instant(Tag.sentAt),
            lease: try row.span(Tag.lease),
            leaseLeft: try row.span(Tag.leaseLeft),
            table: try row.field(ifAny: Tag.table)?.reading { field throws(FieldError) in
                try [TableEntry](field)
            } ?? [],
            applicants: try row.names(Tag.applicant, atMost: Self.applicantLimit),
            isForFutureVoter: try row.isSet(Tag.futureVoter)
        )
        let unready = try row.field(ifAny: Tag.unready)?.reading { field throws(FieldError) in
            try field.bytes(atMost: ClusterState.memberLimit)
        }
        for index in unready ?? [] {
            guard Int(index) < table.count else { throw .fields(.value(tag: Tag.unready)) }
            table[Int(index)].isReady = false
        }
        for (index, hasJob) in try row.units(of: table.count).enumerated() {
            table[index].hasJob = hasJob
        }
        if let field = try row.field(ifAny: Tag.job) { job = try JobState(field) }
        tableVersion = try row.number(ifAny: Tag.tableVersion)
        if let tableVersion { changes = try TableChanges(from: &row, version: tableVersion) }
    }
}

extension [Heartbeat.TableEntry] {
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(8 * count)
        for entry in self {
            let number = entry.writeNumber
            invariant(number < Ballot.roundLimit, "a write number of \(number)")
            let word = number | (entry.isHeard ? heardBit : 0)
            for shift in stride(from: 56, through: 0, by: -8) {
                bytes.append(UInt8(truncatingIfNeeded: word >> UInt64(shift)))
            }
        }
        return bytes
    }

    fileprivate init(_ field: Field) throws(FieldError) {
        guard field.count % 8 == 0, field.count <= 8 * ClusterState.memberLimit else {
            throw .length(tag: field.tag)
        }
        self = []
        reserveCapacity(field.count / 8)
        var rest = field
        while rest.count > 0 {
            let (head, tail) = try rest.split(at: 8)
            let word: UInt64 = try head.number()
            let number = word & ~heardBit
            guard number < Ballot.receivedNumberLimit else { throw .value(tag: field.tag) }
            append(.init(writeNumber: number, isHeard: word & heardBit != 0))
            rest = tail
        }
    }
}

extension Ack {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.ballot, ballot)
        row.put(Tag.openSlot, number: slot)
        row.put(Tag.sentAt, sentAt)
        row.put(Tag.lease, lease)
        row.put(Tag.durableSlot, number: durableSlot)
        row.put(Tag.writeNumber, number: writeNumber)
        for node in alsoHears { row.put(Tag.alsoHears, node) }
        if let leaderAddress { row.put(Tag.leaderAddress, leaderAddress) }
        if !isReady { row.put(Tag.ready, false) }
        row.put(units: [hasJob])
        if let tableVersion { row.put(Tag.tableVersion, number: tableVersion) }
        if isRecovering { row.put(Tag.recovering, true) }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        self.init(
            ballot: try row.ballot(Tag.ballot),
            slot: try row.number(Tag.openSlot),
            sentAt: try row.instant(Tag.sentAt),
            lease: try row.span(Tag.lease),
            durableSlot: try row.number(Tag.durableSlot),
            writeNumber: try row.number(Tag.writeNumber),
            alsoHears: try row.list(Tag.alsoHears, atMost: ClusterState.memberLimit) {
                field throws(FieldError) in try NodeID(field)
            },
            leaderAddress: try row.text(ifAny: Tag.leaderAddress, atMost: Member.addressLength),
            isReady: try row.readiness(),
            hasJob: try row.units(of: 1).first ?? nil
        )
        tableVersion = try row.number(ifAny: Tag.tableVersion)
        isRecovering = try row.isSet(Tag.recovering)
    }
}

extension Release {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.ballot, ballot)
        if let successor { row.put(Tag.successor, successor) }
        if isUnfit { row.put(Tag.unfit, true) }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        let ballot = try row.ballot(Tag.ballot)
        let successor = try row.node(ifAny: Tag.successor)
        self.init(ballot: ballot, successor: successor, isUnfit: try row.isSet(Tag.unfit))
    }
}

extension Refusal {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.ballot, ballot)
        row.put(Tag.freeIn, freeIn)
        row.put(Tag.promised, promised)
        row.put(Tag.reason, reason.rawValue)
    }

    init(from row: inout FieldCursor) throws(WireError) {
        let ballot = try row.ballotOrZero(Tag.ballot)
        let freeIn = try row.span(Tag.freeIn)
        self.init(
            ballot: ballot,
            promised: try row.ballotOrZero(Tag.promised),
            freeIn: freeIn,
            reason: try row.choice(Tag.reason)
        )
    }
}

// Hello, Canvass and CanvassReply, which only exchange information and promise nothing (R19,
// canvass; R23, copies and old images).

extension Hello {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.writeNumber, number: writeNumber)
        row.put(Tag.run, run)
        invariant(heard.count <= ClusterState.memberLimit, "heard of \(heard.count) nodes")
        for entry in heard { row.put(Tag.heard, number: entry.number, of: entry.node) }
        if let writeRun { row.put(Tag.writeRun, writeRun) }
        if !isReady { row.put(Tag.ready, false) }
        if isStopping { row.put(Tag.stopping, true) }
        row.put(units: [hasJob])
        for node in outlived { row.put(Tag.outlived, node) }
        if let resignation { row.put(Tag.resignation, resignation.rawValue) }
        if generation > 0 { row.put(Tag.generation, generation) }
        if timeSinceRecovery > .zero {
            row.put(Tag.apart, UInt32(clamping: timeSinceRecovery.millisecondsUp))
        }
    }

    init(from row: inout FieldCursor, versions: ClosedRange<UInt8>) throws(WireError) {
        let writeNumber = try row.number(Tag.writeNumber)
        let run = try row.field(Tag.run).reading { field throws(FieldError) in
            try field.number(UInt64.self)
        }
        let heard = try row.list(Tag.heard, atMost: ClusterState.memberLimit) {
            field throws(FieldError) in
            let (number, node) = try field.numberOfNode()
            return KnownWriteNumber(node: node, number: number)
        }
        let writeRun = try row.field(ifAny: Tag.writeRun)?.reading { field throws(FieldError) in
            try field.number(UInt64.self)
        }
        self.init(
            run: run,
            writeNumber: writeNumber,
            heard: heard,
            versions: versions,
            writeRun: writeRun
        )
        isReady = try row.readiness()
        isStopping = try row.isSet(Tag.stopping)
        hasJob = try row.units(of: 1).first ?? nil
        outlived = try row.list(Tag.outlived, atMost: ClusterState.memberLimit) {
            field throws(FieldError) in try NodeID(field)
        }
        // An unknown reason is read as nil, because a later release may add reasons.
        resignation = try row.field(ifAny: Tag.resignation)?.reading { field throws(FieldError) in
            Resignation(rawValue: try field.number())
        }
        generation =
            try row.field(ifAny: Tag.generation)?.reading { field throws(FieldError) in
                try field.number(UInt32.self)
            } ?? 0
        let milliseconds = try row.field(ifAny: Tag.apart)?.reading { field throws(FieldError) in
            try field.number(UInt32.self)
        }
        timeSinceRecovery = .milliseconds(Int64(milliseconds ?? 0))
    }
}

extension Canvass {
    func encode(into row: inout FieldWriter) {
        if let list { row.put(Tag.list, list) }
        for name in names { row.put(Tag.listed, name) }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        self.init(list: try row.digest(ifAny: Tag.list), names: try row.listedNames())
    }
}

extension CanvassReply {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.freeIn, freeIn)
        row.put(Tag.durableSlot, number: durableSlot)
        row.put(Tag.promised, promised)
        row.put(Tag.serves, serves)
        if let blank {
            row.put(Tag.list, blank.list)
            row.put(Tag.member) { blank.member.encode(into: &$0) }
            for name in blank.names { row.put(Tag.listed, name) }
        }
        if let endedPause { row.put(Tag.endedPause, number: endedPause) }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        let freeIn = try row.span(Tag.freeIn)
        let durableSlot = try row.number(Tag.durableSlot)
        let promised = try row.ballotOrZero(Tag.promised)
        let serves = try row.flag(Tag.serves)
        var blank: Blank?
        if let list = try row.digest(ifAny: Tag.list) {
            let member = try row.field(Tag.member).reading { field throws(FieldError) in
                var understood = true
                return try Member(field.fields, understood: &understood)
            }
            blank = Blank(member: member, list: list, names: try row.listedNames())
        }
        self.init(
            durableSlot: durableSlot,
            promised: promised,
            freeIn: freeIn,
            serves: serves,
            blank: blank,
            endedPause: try row.field(ifAny: Tag.endedPause)?.reading { field throws(FieldError) in
                try field.boundedNumber()
            }
        )
    }
}

extension FieldCursor {
    fileprivate mutating func listedNames() throws(WireError) -> [String] {
        try names(Tag.listed, atMost: ClusterState.memberLimit)
    }

    mutating func names(_ tag: UInt8, atMost limit: Int) throws(WireError) -> [String] {
        try list(tag, atMost: limit) { field throws(FieldError) in
            let name = try field.text(atMost: NodeID.nameLimit)
            guard HostName.isValid(name.utf8) else { throw .value(tag: field.tag) }
            return name
        }
    }
}

/// The wire codes of `JoinAnswer`, which must never change.
private enum JoinOutcome: UInt8 {
    case notLeader = 1
    case watched = 2
    case refused = 3
}

/// The maximum length of the reason for a refusal, in bytes.
private let explanationLimit = 16_384

extension Join {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.member) { member.encode(into: &$0) }
        if waited > .zero { row.put(Tag.milliseconds, UInt64(waited.millisecondsUp)) }
    }

    init(from row: inout FieldCursor, versions: ClosedRange<UInt8>) throws(WireError) {
        let member = try row.field(Tag.member).reading { field throws(FieldError) in
            // Unknown fields of a newer release are ignored.
            var understood = true
            return try Member(field.fields, understood: &understood)
        }
        self.init(member: member, versions: versions)
        let milliseconds = try row.field(ifAny: Tag.milliseconds)?.reading {
            field throws(FieldError) in
            try field.number(UInt64.self)
        }
        waited = .milliseconds(min(milliseconds ?? 0, UInt64(Self.longestWait.millisecondsUp)))
    }
}

extension JoinAnswer {
    func encode(into row: inout FieldWriter) {
        switch self {
        case .notLeader: row.put(Tag.outcome, JoinOutcome.notLeader.rawValue)
        case .watched: row.put(Tag.outcome, JoinOutcome.watched.rawValue)
        case .refused(let explanation):
            invariant(explanation.utf8.count <= explanationLimit, "too long: \(explanation)")
            row.put(Tag.outcome, JoinOutcome.refused.rawValue)
            row.put(Tag.sentence, explanation)
        }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        switch try row.choice(Tag.outcome, JoinOutcome.self) {
        case .notLeader: self = .notLeader
        case .watched: self = .watched
        case .refused:
            self = .refused(try row.explanation(atMost: explanationLimit))
        }
    }
}

extension FieldCursor {
    /// Reads whether the sender is ready. A missing field means that it is.
    fileprivate mutating func readiness() throws(WireError) -> Bool {
        try field(ifAny: Tag.ready)?.reading { field throws(FieldError) in try field.flag() }
            ?? true
    }
}
