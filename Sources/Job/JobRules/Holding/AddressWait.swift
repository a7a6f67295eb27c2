// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import JobTypes

/// The virtual IPs that may be on this host under `electctl run`. The daemon records this in the lease
/// page, because a holder can be killed while the daemon is down.
package struct AddressNote: Equatable {
    /// When the kernel will have removed all of them, unless they are renewed.
    package var endsBy: Instant
    /// Identifies the addresses, so that the daemon recognises when all their holders are back.
    package var digest: UInt64

    /// A digest that no addresses match, so that the wait lasts until they have expired.
    static let unknown = UInt64.max

    package init(endsBy: Instant = .zero, digest: UInt64 = 0) {
        self.endsBy = endsBy
        self.digest = digest
    }

    /// Hashes the addresses; 0 if there are none.
    static func digest(of addresses: [String]) -> UInt64 {
        addresses.sorted().joined(separator: " ").stableHash
    }
}

/// Makes a hand-over wait for virtual IPs whose holders are not connected, until they have expired.
struct AddressWait {
    private(set) var note = AddressNote()
    private var awaited: AddressNote?

    var delaysHandover: Bool { awaited != nil }
    var deadline: Instant { awaited?.endsBy ?? .never }

    /// Starts waiting for the addresses that were held before the daemon restarted, until their
    /// holders reconnect or the addresses expire.
    mutating func inherit(_ found: AddressNote, leaseEndsBy: Instant, at now: Instant) {
        note = found
        // Cap the time, because a lease page from an earlier boot can contain any value.
        note.endsBy = min(found.endsBy, Self.expiry(leaseEnd: leaseEndsBy, at: now))
        if note.digest != 0 { awaited = note }
    }

    mutating func expire(_ leadership: JobControl.Leadership, at now: Instant) {
        if deadline <= now || leadership == .elsewhere { awaited = nil }
    }

    /// Keeps the note up to date. The wait begins when a holder is killed, and an inherited wait ends
    /// when exactly the noted addresses are held again.
    mutating func update(
        _ calls: [HoldCall],
        leaseEnd: Instant,
        at now: Instant
    ) -> [JobControl.Effect] {
        let old = note
        var effects: [JobControl.Effect] = []
        let holders = calls.filter { $0.method == .holdAddress && $0.delaysHandover }
        let digest = AddressNote.digest(of: holders.compactMap(\.address))
        if !holders.isEmpty {
            note.endsBy = max(note.endsBy, Self.expiry(leaseEnd: leaseEnd, at: now))
        }
        if holders.contains(where: \.isAbandoned) {
            let warning =
                "\(command: "electctl hold-address") has ended without removing its virtual IP, "
                + "so a hand-over waits until the address has expired"
            if awaited == nil { effects.append(.warn(warning)) }
            awaited = AddressNote(endsBy: note.endsBy, digest: AddressNote.unknown)
        } else if awaited?.digest == digest {
            awaited = nil
        }
        if awaited == nil {
            note.digest = digest
        } else if !holders.isEmpty {
            // Neither digest covers both the awaited and the connected addresses.
            note.digest = AddressNote.unknown
        }
        if note != old { effects.append(.noteAddresses(note)) }
        return effects
    }

    /// When an address that is renewed now will be gone. `AddressHolder` lets it live up to 1.5 s longer
    /// than the lease, the kernel may check only once a second, and a kernel timer can be late by an
    /// eighth of its length.
    private static func expiry(leaseEnd: Instant, at now: Instant) -> Instant {
        leaseEnd + .seconds(3) + (leaseEnd - now) / 8
    }
}
