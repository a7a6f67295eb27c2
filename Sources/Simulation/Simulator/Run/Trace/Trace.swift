// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// Everything that happens in a run, as a hash and, if someone wants to read it, as text.
///
/// This is a class, so that the checks can add to it although they cannot change the world.
final class Trace {
    private(set) var hash: UInt64 = 0
    /// Takes each line. Without a receiver no text is made, which saves most of the time of a run.
    var receiver: ((TraceLine) -> Void)?
    /// The page that each host's last line has shown.
    private var shownPages: [Int: Page.Summary] = [:]

    /// The host and the kind are shifted into high bits, which times and details seldom use.
    private static let hostShift: UInt64 = 56
    private static let kindShift: UInt64 = 48

    /// Mixes one line into the hash. The exact formula matters only because hashes are compared
    /// between commits.
    func addToHash(_ kind: TraceKind, on host: Int?, at moment: Moment, detail: UInt64) {
        let hostNumber = host.map(UInt64.init) ?? .max
        hash = MixDigest.mix(hash ^ moment.timestamp) &+ (hostNumber << Self.hostShift)
        hash = MixDigest.mix(hash ^ (kind.number << Self.kindShift)) ^ (detail | kind.variant)
    }

    /// Notes that a line shows this page, and returns whether it only renews the host's previous page.
    func noteRenewal(of page: Page, on host: Int) -> Bool {
        shownPages.updateValue(page.summary, forKey: host) == page.summary
    }
}
