// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
public import Paxos

/// A change that an operator asks the leader for. It states an intention, which the leader applies
/// to the newest decree. So two commands never undo each other by accident.
public enum Command: Hashable, Sendable {
    /// Hands the leadership over to the named member. With nil, the leader chooses the best
    /// successor.
    case transfer(to: String?)
    /// Announces a host, so that it may join with this role even if the cluster requires approval.
    case admit(name: String, role: VotingRole)
    /// Removes a member or an announcement. A leader names its successor in the same decree
    /// (R21, successor).
    case remove(name: String)
    /// The member `by` takes the place of `name`, with its role and priority. If both names are the
    /// same, the new identity of that host takes the place of the old one.
    case replace(name: String, by: String)
    case set(name: String, MemberChange)
    case settings(SettingsChange)
    /// The member gives up leadership and does not lead again before `undrain`.
    case drain(name: String)
    case undrain(name: String)
    /// For this time, 1 ms to a day, only the present leader may lead.
    case pause(milliseconds: UInt64)
    case resume
}

extension Command {
    /// The reason why no leader can ever carry out the command. Such a command cannot be
    /// sent to another host.
    var objection: String? {
        switch self {
        case .transfer(nil), .settings, .resume: nil
        case .transfer(let name?), .admit(let name, _), .remove(let name), .drain(let name),
            .undrain(let name):
            Self.objection(to: name)
        case .replace(let name, let other): Self.objection(to: name) ?? Self.objection(to: other)
        case .set(let name, let change): Self.objection(to: name) ?? change.objection(of: name)
        case .pause(let milliseconds): Pause.objection(to: milliseconds)
        }
    }

    /// Whether the command changes nothing but labels, which include the claims to locks.
    package var changesOnlyLabels: Bool {
        guard case .set(_, let change) = self else { return false }
        return change == MemberChange(labels: change.labels, labelKeys: change.labelKeys)
    }

    /// Whether both commands may write the same label, so that their order matters.
    func sharesLabel(with other: Command) -> Bool {
        guard case .set(let name, let own) = self, case .set(name, let theirs) = other,
            own.labels != nil, theirs.labels != nil
        else { return false }
        let keys = own.labelKeys + theirs.labelKeys
        return keys.isEmpty || keys.contains { own.replaces($0) && theirs.replaces($0) }
    }

    private static func objection(to name: String) -> String? {
        name.utf8.count > HostName.lengthLimit ? HostName.objection(to: name) : nil
    }
}

extension MemberChange {
    fileprivate func objection(of name: String) -> String? {
        MemberEntry(
            id: NodeID(name: name, key: .none),
            addresses: addresses ?? [],
            labels: labels ?? []
        ).objection
    }
}

/// A change of a member's entry. Nil leaves a value as it is. A list replaces the old one.
public struct MemberChange: Hashable, Sendable {
    public var role: VotingRole?
    public var priority: UInt16?
    /// Setting the addresses also removes the member's learned address.
    public var addresses: [String]?
    public var labels: [Label]?
    /// The keys of the labels to replace or remove; if empty, all labels are replaced except the
    /// claims to locks. Otherwise, only the entries of `labels` with these keys count.
    public var labelKeys: [String]

    /// The maximum count of `labelKeys`, which lets one command remove every label and add a full
    /// set of new ones.
    public static let labelKeyLimit = 2 * MemberEntry.labelLimit

    public init(
        role: VotingRole? = nil,
        priority: UInt16? = nil,
        addresses: [String]? = nil,
        labels: [Label]? = nil,
        labelKeys: [String] = []
    ) {
        self.role = role
        self.priority = priority
        self.addresses = addresses
        self.labels = labels
        self.labelKeys = labelKeys
    }

    fileprivate func replaces(_ key: String) -> Bool {
        labelKeys.isEmpty ? !key.hasPrefix(LockLabel.prefix) : labelKeys.contains(key)
    }

    func labels(after old: [Label]) -> [Label] {
        guard let labels else { return old }
        let keys = labelKeys.isEmpty ? (labels + old.filter { !$0.isClaim }).map(\.key) : labelKeys
        let kept = old.filter { !keys.contains($0.key) }
        return (kept + labels.filter { keys.contains($0.key) }).sorted { $0.key < $1.key }
    }
}

extension Label {
    /// Whether the label is a claim to a lock. It goes only if a command names it, because the lock
    /// would otherwise be freed while its work runs.
    var isClaim: Bool { key.hasPrefix(LockLabel.prefix) }
}

/// The result of a command (R26, commands).
public enum Outcome: Hashable, Sendable {
    /// The change was made once, or was already in force. The decree of this slot includes it.
    case done(slot: Slot)
    /// The command will never take effect. The text says why, and what to do.
    case refused(String)
    /// A refusal, but the same command may succeed in a moment.
    case postponed(String)
    /// For the caller, this means that no leader has received the command, so it will never take
    /// effect. In a message between hosts, it only means that the sender cannot give a result now.
    case noLeader
    /// A leader may have got the command. It takes effect once or never.
    case unknown
}

extension Command: CustomStringConvertible {
    /// As an operator types it after `electctl`.
    public var description: String {
        switch self {
        case .transfer(let name): "transfer" + (name.map { " --to \($0)" } ?? "")
        case .admit(let name, let role): "add \(name) --role \(role)"
        case .remove(let name): "remove \(name)"
        case .replace(let name, let other): "replace \(name) --by \(other)"
        case .set(let name, let change): "set \(name)\(change)"
        case .settings(let change): "set\(change)"
        case .drain(let name): "drain \(name)"
        case .undrain(let name): "undrain \(name)"
        case .pause(let milliseconds): "pause --for \(milliseconds)ms"
        case .resume: "resume"
        }
    }
}

extension LocalRequest: CustomStringConvertible {
    public var description: String {
        switch self {
        case .command(let ask, _): "\(ask.command)" + (ask.force ? " --force" : "")
        case .abandon: "the caller of a command gives up"
        case .members(let members, _):
            "members "
                + members.map { "\($0.id)=\($0.role)/\($0.priority)" }.joined(separator: " ")
        case .report(let job):
            (job.isHeld ? "held" : "not held") + (job.unreadyReason == nil ? "" : ", not ready")
                + (job.state.map { ", job \($0.kind.rawValue)" } ?? "")
        case .stop: "stop"
        case .reportDisk(let canStore): canStore ? "the disk works" : "the disk has failed a test"
        case .abortHandover(let why): "hand-over aborted: \(why)"
        case .stepDown(let why): "step down: \(why)"
        case .restart(let grace): "restart, with \(grace)"
        }
    }
}

extension MemberChange: CustomStringConvertible {
    public var description: String {
        var words: [String] = []
        if let role { words.append("role=\(role)") }
        if let priority { words.append("priority=\(priority)") }
        if let addresses { words.append("address=" + addresses.joined(separator: ",")) }
        if let labels {
            words.append("label=" + labels.map { "\($0.key)=\($0.value)" }.joined(separator: ","))
        }
        return words.map { " " + $0 }.joined()
    }
}
