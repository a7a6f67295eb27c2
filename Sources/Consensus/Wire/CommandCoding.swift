// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

/// The wire codes of commands, which must never change. Code 2 is retired: it set all members at
/// once.
private enum CommandKind: UInt8 {
    case transfer = 1
    case admit = 3
    case remove = 4
    case replace = 5
    case set = 6
    case settings = 7
    case drain = 8
    case undrain = 9
    case pause = 10
    case resume = 11
}

/// The wire codes of `Outcome`, which must never change.
private enum OutcomeKind: UInt8 {
    case done = 1
    case refused = 2
    case noLeader = 3
}

/// The maximum length of the reason for a refusal, in bytes.
private let explanationLimit = 16_384

extension Ask {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.request, id.number)
        row.put(Tag.command, command.kind.rawValue)
        if let target = command.target { row.put(Tag.target, target) }
        switch command {
        case .admit(_, let role): row.put(Tag.role, role.rawValue)
        case .replace(_, let other): row.put(Tag.substitute, other)
        case .set(_, let change): row.put(Tag.change) { change.encode(into: &$0) }
        case .settings(let change): row.put(Tag.change) { change.encode(into: &$0) }
        case .pause(let milliseconds): row.put(Tag.milliseconds, number: milliseconds)
        case .transfer, .remove, .drain, .undrain, .resume: break
        }
        if force { row.put(Tag.force, true) }
        // The label keys go outside `Tag.change`, because an older release skips unknown fields
        // here but rejects them inside the change.
        if case .set(_, let change) = command {
            for key in change.labelKeys { row.put(Tag.labelKey, key) }
        }
        if let attempt {
            attempt.ticket.encode(into: &row)
            row.put(Tag.since, number: attempt.since)
            if attempt.mayBeProposed { row.put(Tag.mayBeProposed, true) }
        }
    }

    init(from row: inout FieldCursor) throws(WireError) {
        let id = try row.request()
        let kind = try row.choice(Tag.command, CommandKind.self)
        let target = try row.text(ifAny: Tag.target, atMost: NodeID.nameLimit)
        var command: Command
        if kind == .transfer {
            command = .transfer(to: target)
        } else {
            command = try Command(kind, target, from: &row)
        }
        let force = try row.field(ifAny: Tag.force)?.reading { field throws(FieldError) in
            try field.flag()
        }
        if case .set(let name, var change) = command {
            change.labelKeys = try row.list(Tag.labelKey, atMost: MemberChange.labelKeyLimit) {
                field throws(FieldError) in try field.text(atMost: Member.labelLength)
            }
            command = .set(name: name, change)
        }
        self.init(id: id, command: command, force: force ?? false)
        attempt = try row.ticket().map { ticket throws(WireError) in
            Attempt(
                ticket: ticket,
                since: try row.number(Tag.since),
                mayBeProposed: try row.isSet(Tag.mayBeProposed)
            )
        }
    }
}

extension Ticket {
    fileprivate func encode(into row: inout FieldWriter) {
        row.put(Tag.ticketBallot, ballot)
        row.put(Tag.ticketTime, sentAt)
    }
}

extension Command {
    fileprivate var kind: CommandKind {
        switch self {
        case .transfer: .transfer
        case .admit: .admit
        case .remove: .remove
        case .replace: .replace
        case .set: .set
        case .settings: .settings
        case .drain: .drain
        case .undrain: .undrain
        case .pause: .pause
        case .resume: .resume
        }
    }

    fileprivate var target: String? {
        switch self {
        case .transfer(let name): name
        case .admit(let name, _), .remove(let name), .replace(let name, _), .set(let name, _),
            .drain(let name), .undrain(let name):
            name
        case .settings, .pause, .resume: nil
        }
    }

    fileprivate init(
        _ kind: CommandKind,
        _ target: String?,
        from row: inout FieldCursor
    ) throws(WireError) {
        func name() throws(WireError) -> String {
            guard let target else { throw .fields(.missing(tag: Tag.target)) }
            return target
        }
        switch kind {
        case .transfer: self = .transfer(to: target)
        case .admit: self = .admit(name: try name(), role: try row.choice(Tag.role))
        case .remove: self = .remove(name: try name())
        case .replace:
            let other = try row.text(ifAny: Tag.substitute, atMost: NodeID.nameLimit)
            guard let other else { throw .fields(.missing(tag: Tag.substitute)) }
            self = .replace(name: try name(), by: other)
        case .set:
            let change = try row.field(Tag.change).reading { field throws(FieldError) in
                try MemberChange(field.fields, tag: field.tag)
            }
            self = .set(name: try name(), change)
        case .settings:
            let change = try row.field(Tag.change).reading { field throws(FieldError) in
                try SettingsChange(field.fields, tag: field.tag)
            }
            self = .settings(change)
        case .drain: self = .drain(name: try name())
        case .undrain: self = .undrain(name: try name())
        case .pause: self = .pause(milliseconds: try row.number(Tag.milliseconds))
        case .resume: self = .resume
        }
    }
}

extension AskAnswer {
    func encode(into row: inout FieldWriter) {
        switch outcome {
        case .done(let slot):
            row.put(Tag.openSlot, number: slot)
            row.put(Tag.request, id.number)
            row.put(Tag.outcome, OutcomeKind.done.rawValue)
        case .refused(let explanation), .postponed(let explanation):
            invariant(explanation.utf8.count <= explanationLimit, "too long: \(explanation)")
            row.put(Tag.request, id.number)
            row.put(Tag.outcome, OutcomeKind.refused.rawValue)
            row.put(Tag.sentence, explanation)
            // An older release skips this field, and treats the answer as a refusal.
            if case .postponed = outcome { row.put(Tag.postponed, true) }
        case .noLeader, .unknown:
            row.put(Tag.request, id.number)
            row.put(Tag.outcome, OutcomeKind.noLeader.rawValue)
        }
        ticket?.encode(into: &row)
    }

    init(from row: inout FieldCursor) throws(WireError) {
        let slot = try row.field(ifAny: Tag.openSlot)?.reading { field throws(FieldError) in
            try field.boundedNumber()
        }
        let id = try row.request()
        switch try row.choice(Tag.outcome, OutcomeKind.self) {
        case .done:
            guard let slot else { throw .fields(.missing(tag: Tag.openSlot)) }
            self.init(id: id, outcome: .done(slot: slot))
        case .refused:
            let explanation = try row.explanation(atMost: explanationLimit)
            let isPostponed = try row.field(ifAny: Tag.postponed)?.reading {
                field throws(FieldError) in
                try field.flag()
            }
            self.init(
                id: id,
                outcome: isPostponed ?? false ? .postponed(explanation) : .refused(explanation)
            )
        case .noLeader:
            self.init(id: id, outcome: .noLeader)
        }
        ticket = try row.ticket()
    }
}

extension FieldCursor {
    fileprivate mutating func ticket() throws(WireError) -> Ticket? {
        let ballot = try field(ifAny: Tag.ticketBallot)?.reading { field throws(FieldError) in
            try field.ballotOrZero()
        }
        guard let ballot else { return nil }
        return Ticket(ballot: ballot, sentAt: try instant(Tag.ticketTime))
    }

    fileprivate mutating func request() throws(WireError) -> RequestID {
        let number = try field(Tag.request).reading { field throws(FieldError) in
            try field.number(UInt64.self)
        }
        return RequestID(number)
    }
}

// An unknown field makes the whole command invalid, because half a command is worse than none.

extension MemberChange {
    private enum EntryTag {
        static let role: UInt8 = 1, priority: UInt8 = 2
        /// `hasAddresses` and `hasLabels` mark a complete list: the fields after them replace all
        /// old addresses or labels.
        static let hasAddresses: UInt8 = 3, address: UInt8 = 4
        static let hasLabels: UInt8 = 5, label: UInt8 = 6
    }

    func encode(into row: inout FieldWriter) {
        if let role { row.put(EntryTag.role, role.rawValue) }
        if let priority { row.put(EntryTag.priority, priority) }
        if let addresses {
            row.put(EntryTag.hasAddresses, true)
            for address in addresses { row.put(EntryTag.address, address) }
        }
        if let labels {
            row.put(EntryTag.hasLabels, true)
            for label in labels { row.put(EntryTag.label, label.text) }
        }
    }

    init(_ row: FieldReader, tag: UInt8) throws(FieldError) {
        var row = row
        self.init()
        while let field = try row.next() {
            switch field.tag {
            case EntryTag.role: role = try field.role()
            case EntryTag.priority: priority = try field.number()
            case EntryTag.hasAddresses: addresses = []
            case EntryTag.address:
                guard let count = addresses?.count, count < Member.addressLimit else {
                    throw .length(tag: field.tag)
                }
                addresses?.append(try field.text(atMost: Member.addressLength))
            case EntryTag.hasLabels: labels = []
            case EntryTag.label:
                guard let count = labels?.count, count < Member.labelLimit else {
                    throw .length(tag: field.tag)
                }
                labels?.append(try Label(field))
            default: throw .value(tag: tag)
            }
        }
    }
}

extension SettingsChange {
    func encode(into row: inout FieldWriter) {
        for setting in Setting.allCases {
            guard let value = self[setting] else { continue }
            row.put(setting.rawValue, word: UInt64(value), width: setting.width)
        }
    }

    init(_ row: FieldReader, tag: UInt8) throws(FieldError) {
        var row = row
        self = [:]
        while let field = try row.next() {
            guard let setting = Setting(rawValue: field.tag) else { throw .value(tag: tag) }
            let value = UInt32(truncatingIfNeeded: try field.word(width: setting.width))
            guard setting.allows(value) else { throw .value(tag: field.tag) }
            self[setting] = value
        }
    }
}

extension Field {
    fileprivate func role() throws(FieldError) -> Role {
        guard let role = Role(rawValue: try number()) else { throw .value(tag: tag) }
        return role
    }
}
