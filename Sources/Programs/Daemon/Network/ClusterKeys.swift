// SPDX-License-Identifier: Apache-2.0

// Changes the cluster key while the cluster runs. Each host accepts both keys until all members
// have shown that they have the new one:
//
//      db1   old │ new and old ─────────────────────────│ new
//      db2   old ──────────│ new and old ───────────────│ new
//      db3   old ───────────────────────────│ new and old│ new
//
// The service manager passes the key file only when electd starts. So the keys are also stored in
// the state directory.

import Systemd
internal import Control
internal import ElectTypes
internal import Election
internal import Linux
internal import Paxos
internal import Session
internal import StateStore

/// The file `cluster.keys` in the state directory.
///
/// It has blocks of 32 bytes in three lists, with a block of zeros between them:
///
/// 1. The keys that this host accepts, the newest first.
/// 2. The SHA-256 of the keys that were replaced, the newest first. A backup may bring an old key
///    file back, and without this list its key would count as new.
/// 3. The members that were down at `electctl key rotate --force`.
struct StoredKeys: Equatable {
    var ring: KeyRing
    private(set) var replaced: [[UInt8]]
    var skippedMembers: [PublicKey]

    static let file = "cluster.keys"
    private static let replacedMax = 64
    private static let separator = [UInt8](repeating: 0, count: ClusterKey.length)

    init(_ ring: KeyRing, replaced: [[UInt8]] = [], skippedMembers: [PublicKey] = []) {
        self.ring = ring
        self.replaced = replaced
        self.skippedMembers = skippedMembers
    }

    /// The stored keys, with the first key of the key file in front if it is new.
    ///
    /// - Parameters:
    ///   - read: the keys of the key file.
    ///   - isMember: whether this host is in a cluster. Otherwise only the key file counts.
    init(
        _ read: [ClusterKey],
        in directory: borrowing Directory,
        isMember: Bool
    ) throws(SystemError) {
        let key = read[0]
        self.init(KeyRing(Array(read.prefix(KeyRing.countMax))) ?? KeyRing(key))
        var stored: [UInt8] = []
        if try directory.contains(Self.file) {
            stored = try directory.open(Self.file).read(at: 0, count: Self.lengthMax)
        }
        if isMember, !stored.isEmpty {
            restore(stored)
            if !ring.keys.contains(key), !wasReplaced(key) { ring = ring.adding(key) }
        }
        // Write only after a change, so that a full disk does not prevent an ordinary start.
        if bytes != stored { try write(in: directory) }
    }

    private static let lengthMax =
        (KeyRing.countMax + replacedMax + ClusterState.memberLimit + 2) * ClusterKey.length

    private mutating func restore(_ stored: [UInt8]) {
        let blocks = stride(from: 0, to: stored.count, by: ClusterKey.length).map { start in
            Array(stored[start...].prefix(ClusterKey.length))
        }
        let lists = blocks.split(
            separator: Self.separator,
            maxSplits: 2,
            omittingEmptySubsequences: false
        )
        if let accepted = KeyRing(lists[0].compactMap(ClusterKey.init(bytes:))) { ring = accepted }
        if lists.count > 1 { replaced = Array(lists[1]) }
        if lists.count > 2 { skippedMembers = lists[2].compactMap { PublicKey($0) } }
    }

    private var bytes: [UInt8] {
        var bytes = ring.keys.flatMap(\.bytes)
        if !replaced.isEmpty || !skippedMembers.isEmpty {
            bytes += Self.separator + replaced.joined()
        }
        if !skippedMembers.isEmpty { bytes += Self.separator + skippedMembers.flatMap(\.bytes) }
        return bytes
    }

    func wasReplaced(_ key: ClusterKey) -> Bool {
        replaced.contains(SHA256Digest.checksum(key.bytes))
    }

    /// Drops the old keys once all members have the newest one, and remembers their checksums.
    mutating func replaceOldKeys() {
        let old = ring.keys.dropFirst().map { SHA256Digest.checksum($0.bytes) }
        replaced = Array((old + replaced).prefix(Self.replacedMax))
        ring = KeyRing(ring.first)
        skippedMembers = []
    }

    func write(in directory: borrowing Directory) throws(SystemError) {
        try directory.replace(Self.file, with: bytes, mode: 0o600, durable: true)
    }
}

extension KeyRing {
    fileprivate func adding(_ key: ClusterKey) -> KeyRing {
        KeyRing([key] + keys.prefix(Self.countMax - 1)) ?? KeyRing(key)
    }

    /// Returns the ring with `key` as its newest key. Any newer keys are dropped, because no other
    /// member has them.
    fileprivate func using(_ key: ClusterKey) -> KeyRing {
        guard let index = keys.firstIndex(of: key) else { return adding(key) }
        return KeyRing(Array(keys[index...])) ?? self
    }
}

/// Decides whether the cluster key may be rotated now, and which members still lack the new key.
struct KeyChange {
    /// Another member, as far as it matters for the rotation.
    struct Other {
        let id: NodeID
        let isUp: Bool
        /// Which cluster keys this member has, according to its handshakes; nil before the first
        /// handshake.
        let keys: PeerKeyStatus?
        /// Whether it answers the leader, and this host has had no reason to connect to it.
        var isReachableByLeader = false

        var name: String { id.name }
    }

    let name: String
    let keys: StoredKeys
    var others: [Other]
    let force: Bool
    /// Whether all members got the newest key a moment ago. Running the command once too often must
    /// not start another change.
    var isRecent = false

    private static let anotherHost = "another host"

    private var ahead: Other? { others.first { $0.keys?.isAhead ?? false } }

    /// The members that lack the new key, as far as this host knows.
    var without: [String] {
        let isBehind = ahead != nil
        guard isBehind || keys.ring.count > 1 else { return [] }
        let lacking = others.filter { other in
            let hasKey = isBehind ? other.keys?.isAhead : other.keys?.hasNewest
            return !(hasKey ?? false) && (other.isUp || !keys.skippedMembers.contains(other.id.key))
        }
        // If a member has a different new key, two rotations have begun at the same time, and this
        // host lacks a key too.
        let hasRival = lacking.contains { $0.keys?.hasNewer ?? false }
        return (lacking.map(\.name) + (isBehind || hasRival ? [name] : [])).sorted()
    }

    /// The members that are down when a rotation is forced. The rotation does not wait for them
    /// while they stay down, but does wait for a member that goes down later.
    var skippedMembers: [PublicKey] { force ? others.filter { !$0.isUp }.map(\.id.key) : [] }

    /// The error message if the members already use a newer key than `key`; otherwise nil.
    func objection(toOld key: ClusterKey) -> String? {
        let owner = ahead ?? others.first { $0.keys?.hasNewest ?? false }
        let isOld =
            switch keys.ring.keys.firstIndex(of: key) {
            case nil: keys.wasReplaced(key)
            case 0: ahead != nil
            default: owner != nil
            }
        guard isOld else { return nil }
        let name = owner?.name ?? Self.anotherHost
        return
            "this is the old cluster key: copy the key file from \(name), "
            + "then run 'electctl key rotate' here again"
    }

    /// The reason why `electctl key rotate` cannot use a key here; nil if it can, or if the key is
    /// in use already.
    func objection(to key: ClusterKey) -> String? {
        if let objection = objection(toOld: key) { return objection }
        let isNew = !keys.ring.keys.contains(key)
        if !force, !others.isEmpty, others.allSatisfy({ $0.keys == nil }) {
            // This host may have been away while the others changed the key.
            guard !isNew, keys.ring.count == 1 else { return nil }
            return
                "no other member answers: if they have a new cluster key, copy the key file from one "
                + "of them, then run 'electctl key rotate' here again"
        }
        if !isNew, keys.ring.count == 1, isRecent, !force {
            return
                "all members have the new cluster key since a moment ago; to change it once more, add "
                + "--force"
        }
        // Only the host that begins a rotation has to check that all members can follow it.
        guard isNew, ahead == nil else { return nil }
        for other in others where other.keys != nil || !force {
            guard let keys = other.keys else {
                if other.isReachableByLeader { continue }
                return
                    "\(other.name) does not answer: start it, or add --force and copy the new key there "
                    + "before it comes back"
            }
            if !keys.keepsSeveral {
                return
                    "the release on \(other.name) supports only one cluster key: install this release "
                    + "there first"
            }
        }
        return nil
    }
}

extension Node {
    private static let keyChangeInterval = Span.seconds(600)

    private var clusterKeys: StoredKeys {
        StoredKeys(
            network.sessions.clusterKeys,
            replaced: replacedKeys,
            skippedMembers: skippedMembers
        )
    }

    private var currentMembers: [MemberEntry] {
        replica.view(at: .now()).decree?.state.members ?? []
    }

    private func keyChange(of members: [MemberEntry], force: Bool = false) -> KeyChange {
        KeyChange(
            name: me.name,
            keys: clusterKeys,
            others: members.filter { $0.id != me }.map { member in
                KeyChange.Other(
                    id: member.id,
                    isUp: member.isUp,
                    keys: network.sessions.keyStatus(of: member.id.key)
                )
            },
            force: force,
            isRecent: .now() < keyIsRecentUntil
        )
    }

    /// Keeps `keyChangeInterval` in force across a restart. The end of a rotation writes the file
    /// of keys, so its modification time says when that was.
    func restoreKeyChangeTime() {
        let path = "\(state.directory.path)/\(StoredKeys.file)"
        guard !replacedKeys.isEmpty, let file = try? FileSystem.status(of: path) else { return }
        let seconds = min(max(0, WallClock.seconds - file.modified.seconds), 86_400)
        let age = Span.seconds(seconds)
        if age < Self.keyChangeInterval {
            keyIsRecentUntil = .now() + (Self.keyChangeInterval - age)
        }
    }

    func withoutNewKey(of members: [MemberEntry]) -> [String] {
        keyChange(of: members).without
    }

    func rotateKey(_ asked: RotateKey) throws(ControlError) -> RotateKeyReply {
        guard let key = ClusterKey(bytes: asked.key) else { throw .invalidParameter("key") }
        var change = keyChange(of: currentMembers, force: asked.force)
        let reachable = replica.view(at: .now()).members.filter(\.isReachable).map(\.id)
        for (index, other) in change.others.enumerated() where reachable.contains(other.id) {
            change.others[index].isReachableByLeader = network.connectsOnDemand(to: other.id)
        }
        if let objection = change.objection(to: key) { throw .refused(objection) }
        let isChange = clusterKeys.ring.keys != [key]
        use(key, without: change.skippedMembers)
        finishKeyChange()
        return RotateKeyReply(isChange: isChange, without: withoutNewKey(of: currentMembers))
    }

    /// Takes the key of the key file after a reload. Returns whether this host uses another key now.
    func adoptKey(_ key: ClusterKey) -> Bool {
        if let objection = keyChange(of: currentMembers).objection(toOld: key) {
            warn(objection)
            return false
        }
        return use(key, without: skippedMembers)
    }

    @discardableResult
    private func use(_ key: ClusterKey, without skippedMembers: [PublicKey]) -> Bool {
        var keys = clusterKeys
        keys.ring = keys.ring.using(key)
        keys.skippedMembers = skippedMembers
        guard keys != clusterKeys else { return false }
        replaceKeys(keys)
        return true
    }

    func finishKeyChange() {
        guard network.sessions.clusterKeys.count > 1 else { return }
        let members = currentMembers
        // Before its first decree, a host does not know who may still need the old key.
        guard !members.isEmpty, withoutNewKey(of: members).isEmpty else { return }
        var keys = clusterKeys
        keys.replaceOldKeys()
        replaceKeys(keys)
        keyIsRecentUntil = .now() + Self.keyChangeInterval
        log(.notice, "the members have the new cluster key: the old one is no longer accepted")
    }

    private func replaceKeys(_ keys: StoredKeys) {
        replacedKeys = keys.replaced
        skippedMembers = keys.skippedMembers
        network.replaceRing(keys.ring, at: .now())
        connect(at: .now())
        // Write on the worker thread, so that a slow disk does not block the event loop.
        let path = state.directory.path
        writer.submit(.clusterKeys) { () throws(SystemError) in
            try keys.write(in: Directory.open(path))
        }
    }
}
