// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// A member's claim to a lock of `electctl lock`. The only claim to a lock holds it.
///
/// A claim is stored as a label of its member, so that every release can carry it in a decree:
///
///     electd.lock.deploy.5f0c19a2b7e4 = since=1795224001 pid=4711 boot=… identity=…
///
/// The last part of the key is random and never used again, so a late release cannot remove a newer
/// claim.
package struct LockClaim: Hashable, Sendable, Decodable, JSONWritable {
    /// The name of the lock.
    package let name: String
    package let host: String
    /// When the claim was made, in Unix seconds by the clock of its host.
    package let since: UInt32
    /// The electctl that runs a command under the lock; nil if the host itself holds the lock.
    package let pid: Int32?
    /// The key of the label.
    package let key: String
    /// Whether electctl has ended without a proof that its work has ended too. It is nil unless the
    /// reporting daemon watches the claim's record, which only that of the holder can.
    package var isHolderGone: Bool?

    /// Returns nil if the label is not a claim.
    package init?(key: String, value: String, on host: String) {
        guard let name = LockLabel.name(in: key) else { return nil }
        self.name = name
        self.host = host
        self.key = key
        since = LockLabel.field("since", of: value).flatMap { UInt32($0) } ?? 0
        pid = LockLabel.pid(in: value)
    }

    package func age(at unixSeconds: Int) -> TimeSpan { .seconds(max(0, unixSeconds - Int(since))) }

    /// Says which command frees the lock.
    package var remedy: String {
        let forced = "\(command: "electctl unlock \(name) --force")"
        let own =
            pid == nil
            ? "\(command: "electctl unlock \(name)") on \(host), or \(forced) on any host" : nil
        return "if its work has ended, run \(own ?? forced)".printable
    }

    private enum CodingKeys: String, CodingKey {
        case name, host, pid, key
        case since = "since_unix"
        case isHolderGone = "holder_gone"
    }

    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("host", host)
            writer.field("since_unix", since)
            writer.field("pid", pid)
            writer.field("key", key)
            if let isHolderGone { writer.field("holder_gone", isHolderGone) }
        }
    }
}

// The label of a claim.

extension LockClaim {
    /// The process that holds a lock for its command.
    package struct Process {
        let pid: Int32
        /// Nil if a new boot ID of the daemon would not show that this process has ended.
        let bootID: String?
        /// The identity of its member, as in `MemberDetail`.
        let identity: String

        package init(pid: Int32, bootID: String?, identity: String) {
            self.pid = pid
            self.bootID = bootID
            self.identity = identity
        }
    }

    /// Makes the label for a new claim. Without a process, the host holds the lock.
    package static func label(for name: String, since: UInt32, by process: Process?) -> Labels.Pair
    {
        let random = String(UInt64.random(in: 1 << 44..<1 << 48), radix: 16)
        let boot = process?.bootID.map { " boot=\($0)" } ?? ""
        let owner = process.map { " pid=\($0.pid)\(boot) identity=\($0.identity)" }
        let key = "\(LockLabel.prefix)\(name).\(random)"
        return Labels.Pair(key: key, value: "since=\(since)\(owner ?? "")")
    }

    /// Whether a reboot has certainly ended the command that made the claim with this value. A claim
    /// of another identity proves nothing, because the machine that was replaced may still run.
    package static func hasEnded(_ value: String, bootID: String, identity: String) -> Bool {
        guard let boot = LockLabel.field("boot", of: value) else { return false }
        return boot != bootID && LockLabel.field("identity", of: value) == identity
    }
}
