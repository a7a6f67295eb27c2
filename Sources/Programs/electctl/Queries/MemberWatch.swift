// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ElectTypes
import Linux

/// Turns one status after another into the lines of `electctl members --watch`.
struct MemberWatch {
    /// The members for which `join` was printed.
    private var known: [MemberList.Entry] = []
    private(set) var isCurrent = true

    mutating func changes(to list: MemberList) -> [String] {
        var lines = known.filter { old in !list.entries.contains { $0.name == old.name } }
            .map { "leave \($0.name)" }
        known = list.entries.filter { new in
            guard let old = known.first(where: { $0.name == new.name }) else {
                if new.isUp { lines.append("join \(new.name)") }
                return new.isUp
            }
            if old.isUp != new.isUp {
                lines.append("\(new.isUp ? "up" : "down") \(new.name)")
            } else if old != new {
                lines.append("update \(new.name)")
            }
            return true
        }
        return lines
    }

    mutating func changes(isCurrent new: Bool) -> [String] {
        defer { isCurrent = new }
        return new == isCurrent ? [] : [new ? "current" : "stale"]
    }
}

/// Prints the changes of the member list. Events announce them, but do not announce that an
/// unchanged list is still current, so this also polls when the list is about to expire.
func watchMembers(at socket: String) throws(Failure) {
    var members = MemberWatch()
    var until = Instant.zero
    /// The sequence number of the newest status; nil before the first.
    var sequence: UInt64?
    do throws(ClientError) {
        var watch = try Watch(socket: socket)
        var wait: Span?
        while true {
            endIfOutputIsClosed()
            switch try watch.next(timeout: wait.map(Duration.init)) {
            case .snapshot(let status): update(status)
            case .event(let reply): if reply.sequence > sequence ?? 0 { update(reply.status) }
            case .gap: until = .zero
            case nil: if let status = try? quickStatus(at: socket) { update(status) }
            }
            let now = Instant.now()
            standardOutput(data: members.changes(isCurrent: now < until))
            wait = members.isCurrent ? min(until - now, .seconds(1)) : .milliseconds(200)
        }
    } catch {
        throw Failure(error)
    }

    func update(_ status: Status) {
        until = status.listEnd
        // Do not derive changes from an expired list. After a lost disk it is empty, which would
        // look as if all members had left.
        if sequence == nil || .now() < until {
            standardOutput(data: members.changes(to: MemberList(status)))
        }
        sequence = status.sequence
    }
}

extension Status {
    /// When the member list expires. Older releases do not report that, so the lease stands in for
    /// it.
    fileprivate var listEnd: Instant {
        Instant(nanoseconds: Int64(clamping: membersUntil ?? answer.validUntil))
    }
}
