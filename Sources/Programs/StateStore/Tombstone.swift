// SPDX-License-Identifier: Apache-2.0

public import Election
public import Linux
import RecordFormat

/// The file that keeps a former member from voting or joining again with its old identity. The
/// daemon writes it when the host is removed (R22, leaving), or learns that the cluster was
/// recovered without it (R25, recovery).
public struct Tombstone: Hashable, Sendable {
    /// Which host has left which cluster, why and when.
    public let text: String
    /// The host on which the cluster was recovered; nil after an ordinary removal. It is stored in
    /// the file's second line.
    public let survivor: String?
    /// The generation of the survivor's cluster, in the third line; 0 if it is unknown.
    public let generation: UInt32

    private static let limit = 4096

    /// - Parameter decree: the newest decree of this host.
    public init(
        of name: String,
        by decree: Decree?,
        survivor: String? = nil,
        generation: UInt32 = 0,
        time: String
    ) {
        let cluster = decree.map { "\($0.state.name) (\($0.cluster))" } ?? "unknown"
        self.survivor = survivor
        self.generation = generation
        text =
            survivor.map {
                "\(name) learned at \(time) that the cluster \(cluster) "
                    + "was recovered on \($0) without it"
            }
            ?? "\(name) was removed from the cluster \(cluster), as it learned by decree "
            + "\(decree?.slot ?? 0) at \(time)"
    }

    public init?(in directory: borrowing Directory) throws(SystemError) {
        guard try directory.contains(StateFile.tombstone.name) else { return nil }
        let bytes = try directory.contents(StateFile.tombstone.name, limit: Self.limit)
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
        text = lines.first ?? ""
        survivor = lines.dropFirst().first
        generation = lines.dropFirst(2).first.flatMap { UInt32($0) } ?? 0
    }

    public func write(in directory: borrowing Directory) throws(SystemError) {
        let bytes = Array((text + "\n" + (survivor.map { "\($0)\n\(generation)\n" } ?? "")).utf8)
        try directory.replace(StateFile.tombstone.name, with: bytes, mode: 0o600, durable: true)
    }

    /// Tells the operator why this host no longer takes part, and how to make it join again.
    public func message(at path: String) -> String {
        guard let survivor else {
            return
                "\(text): it no longer votes; to have it join again, as a new host, run "
                + "\(command: "electctl token") on a member and \(command: "electctl join") here"
        }
        return "\(text): it no longer votes, but keeps its state in \(path); to follow, run "
            + "\(command: "electctl token") on \(survivor) and \(command: "electctl join") here; if "
            + "\(survivor) is lost too, or was recovered by mistake, see 'Old members return after a "
            + "recovery' in electd-troubleshooting(7)"
    }
}
