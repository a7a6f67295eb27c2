// SPDX-License-Identifier: Apache-2.0

import ElectClient
import Glibc
import Synchronization

/// Reads the lease page.
final class LeaseView: Sendable {
    /// The role of this host, and the leader if it is known.
    struct Standing: Equatable, JSONWritable {
        var role = Role.unsure
        var leader: String?
        var epoch: UInt64 = 0

        func write(to writer: inout JSONWriter) {
            writer.object { writer in
                writer.field("role", role.rawValue)
                writer.field("leader", leader)
                writer.field("epoch", epoch)
            }
        }
    }

    struct Look {
        var standing = Standing()
        var millisecondsLeft: UInt64 = 0
        /// Whether the answer has expired, and electd has not withdrawn it: it is dead, or hangs.
        var isAbandoned = false
    }

    /// A running electd withdraws an expired answer within this many nanoseconds.
    private static let patience: UInt64 = 100_000_000

    private let directory: String
    private let page = Mutex<LeasePageReader?>(nil)

    init(directory: String) { self.directory = directory }

    /// Whether `Strict=yes` forbids the leader's job. The file is right even while electd restarts.
    var isBlocked: Bool { access("\(directory)/blocked", F_OK) == 0 }

    func look() -> Look {
        page.withLock { page in
            if page == nil { page = try? LeasePageReader(path: "\(directory)/lease") }
            // This also maps the page again after electd has replaced it.
            let own = page?.lease()
            guard let fields = page?.read() else { return Look() }
            var time = timespec()
            clock_gettime(CLOCK_BOOTTIME, &time)
            let now = UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
            var look = Look(standing: Standing(epoch: fields.epoch))
            guard fields.answer == .leader || fields.answer == .follower else { return look }
            if fields.validUntil <= now {
                look.isAbandoned = now - fields.validUntil > Self.patience
            } else if fields.answer == .follower || own != nil {
                look.standing.role = fields.answer == .leader ? .leader : .follower
                look.standing.leader = fields.leader
                look.millisecondsLeft = (fields.validUntil - now) / 1_000_000
            }
            return look
        }
    }
}
