// SPDX-License-Identifier: Apache-2.0

import Systemd
internal import Control
internal import ElectTypes
internal import Election
internal import Paxos

// The daemon's part in `electctl lock`. The cluster stores a claim as a label, so the daemon keeps
// claims apart from the labels of users, and releases those that a reboot has left behind.

/// The progress of releasing the locks of an earlier boot.
struct LockCleanup {
    /// The newest decree that was searched for such locks.
    var slot: Slot?
    /// The command that releases them, until it has a result.
    var request: RequestID?
    var retryAt = Instant.zero

    static let retryInterval = Span.seconds(5)
}

extension Node {
    /// Releases the locks of commands that ran on this host before it was rebooted. It searches every
    /// decree, because the host may have gone down before it learned of its own claim.
    func releaseLocksOfEarlierBoot(at now: Instant) {
        guard now >= lockCleanup.retryAt, publisher.published.standing != .unsure,
            let decree = publisher.published.decree, decree.slot != lockCleanup.slot
        else { return }
        if let request = lockCleanup.request.take() { ask(.abandon(request)) }
        let ended = (decree.state.member(me)?.labels ?? []).filter {
            LockClaim.hasEnded(
                $0.value,
                bootID: reporter.status.bootID,
                identity: me.key.fingerprint
            )
        }.compactMap { $0.claim(on: name) }
        guard !ended.isEmpty else { return lockCleanup.slot = decree.slot }
        for claim in ended {
            log(.notice, "releasing the lock \(claim.name), because a reboot has ended its command")
        }
        let request = makeRequestID()
        lockCleanup.request = request
        lockCleanup.retryAt = now + LockCleanup.retryInterval
        let change = MemberChange(labels: [], labelKeys: ended.map(\.key))
        let command = Ask(id: request, command: .set(name: name, change), force: false)
        ask(.command(command, retriesIfPostponed: false))
    }
}

extension Election.Label {
    fileprivate func claim(on host: String) -> LockClaim? {
        LockClaim(key: key, value: value, on: host)
    }
}

extension MemberEntry {
    var claims: [LockClaim] { labels.compactMap { $0.claim(on: id.name) } }

    /// The labels that users have set, which are all but the claims.
    var userLabels: Labels {
        let own = labels.filter { $0.claim(on: id.name) == nil }
        return Labels(own.map { Labels.Pair(key: $0.key, value: $0.value) })
    }
}

extension MemberSettings {
    /// Refuses to give an ephemeral member a lock, or to make a holder ephemeral. The cluster forgets
    /// such a member after a time, which would free the lock while its work may still be running.
    func objectionToEphemeralHolder(_ name: String, in status: Status) -> String? {
        let added = labels?.pairs.filter { labelKeys?.contains($0.key) ?? true } ?? []
        let member = status.members.first { $0.name == name }
        if member?.labels[ForgetAfter.label] != nil,
            added.contains(where: { $0.key.hasPrefix(LockLabel.prefix) })
        {
            return
                "\(name) is an ephemeral member, and would lose a lock when the cluster forgets it; "
                + "take the lock on a permanent member"
        }
        guard added.contains(where: { $0.key == ForgetAfter.label }),
            let claim = status.locks.first(where: { $0.host == name })
        else { return nil }
        return
            "\(name) holds the lock \(claim.name), which an ephemeral member cannot; release it first"
    }
}
