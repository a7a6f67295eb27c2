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
        if case .set(_, let change) = command {
            for key in change.labelKeys { row.put(Tag.labelKey, key) }
        }
        if let attempt {
            attempt.ticket.encode(into: &row)
            row.put(Tag.since, number: attempt.since)
            if attempt.mayBeProposed { row.put(Tag.mayBeProposed, true) }
        }
    }

    init(from row: inout FieldReader) throws(FieldError) {
        let id = try row.required(Tag.request).request()
        var command = try Command(from: &row)
        let force = try row.optional(Tag.force)?.flag() ?? false
        if case .set(let name, var change) = command {
            let limit = MemberChange.labelKeyLimit
            change.labelKeys = try row.list(Tag.labelKey, atMost: limit, Field.labelKey)
            command = .set(name: name, change)
        }
        self.init(id: id, command: command, force: force)
        attempt = Attempt(
            ticket: try Ticket(from: &row),
            since: try row.required(Tag.since).boundedNumber(),
            mayBeProposed: try row.optional(Tag.mayBeProposed)?.flag() ?? false
        )
    }
}

extension Ticket {
    fileprivate func encode(into row: inout FieldWriter) {
        row.put(Tag.ticketBallot, ballot)
        row.put(Tag.ticketTime, sentAt)
    }

    fileprivate init(from row: inout FieldReader) throws(FieldError) {
        let ballot = try row.required(Tag.ticketBallot).ballotOrZero()
        self.init(ballot: ballot, sentAt: try row.required(Tag.ticketTime).instant())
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

    fileprivate init(from row: inout FieldReader) throws(FieldError) {
        let kind = try row.required(Tag.command).choice(CommandKind.self)
        let target = try row.optional(Tag.target)?.name()
        func name() throws(FieldError) -> String {
            guard let target else { throw .missing(tag: Tag.target) }
            return target
        }
        switch kind {
        case .transfer: self = .transfer(to: target)
        case .admit: self = .admit(name: try name(), role: try row.required(Tag.role).choice())
        case .remove: self = .remove(name: try name())
        case .replace:
            self = .replace(name: try name(), by: try row.required(Tag.substitute).name())
        case .set: self = .set(name: try name(), try row.requiredRow(Tag.change, MemberChange.init))
        case .settings: self = .settings(try row.requiredRow(Tag.change, SettingsChange.init))
        case .drain: self = .drain(name: try name())
        case .undrain: self = .undrain(name: try name())
        case .pause: self = .pause(milliseconds: try row.required(Tag.milliseconds).boundedNumber())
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
            if case .postponed = outcome { row.put(Tag.postponed, true) }
        case .noLeader, .unknown:
            row.put(Tag.request, id.number)
            row.put(Tag.outcome, OutcomeKind.noLeader.rawValue)
        }
        ticket?.encode(into: &row)
    }

    init(from row: inout FieldReader) throws(FieldError) {
        let slot = try row.optional(Tag.openSlot)?.boundedNumber()
        let id = try row.required(Tag.request).request()
        switch try row.required(Tag.outcome).choice(OutcomeKind.self) {
        case .done:
            guard let slot else { throw .missing(tag: Tag.openSlot) }
            self.init(id: id, outcome: .done(slot: slot))
        case .refused:
            let explanation = try row.required(Tag.sentence).line(atMost: explanationLimit)
            let isPostponed = try row.optional(Tag.postponed)?.flag() ?? false
            self.init(
                id: id,
                outcome: isPostponed ? .postponed(explanation) : .refused(explanation)
            )
        case .noLeader:
            self.init(id: id, outcome: .noLeader)
        }
        ticket = try Ticket(from: &row)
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

    init(from row: inout FieldReader) throws(FieldError) {
        self.init()
        role = try row.optional(EntryTag.role)?.choice()
        priority = try row.optional(EntryTag.priority)?.number()
        if try row.optional(EntryTag.hasAddresses) != nil {
            addresses = try row.list(
                EntryTag.address,
                atMost: MemberEntry.addressLimit,
                Field.address
            )
        }
        if try row.optional(EntryTag.hasLabels) != nil {
            labels = try row.list(EntryTag.label, atMost: MemberEntry.labelLimit, Field.label)
        }
        try row.finish()
        guard row.skippedTag == nil else { throw .value(tag: Tag.change) }
    }
}

extension SettingsChange {
    func encode(into row: inout FieldWriter) {
        for setting in Setting.allCases {
            guard let value = self[setting] else { continue }
            row.put(setting.rawValue, word: UInt64(value), width: setting.width)
        }
    }

    init(from row: inout FieldReader) throws(FieldError) {
        self = [:]
        while let field = try row.next() {
            guard let (setting, value) = try field.setting() else { throw .value(tag: Tag.change) }
            self[setting] = value
        }
    }
}

extension Field {
    fileprivate func labelKey() throws(FieldError) -> String {
        try text(atMost: MemberEntry.labelLength)
    }
}
