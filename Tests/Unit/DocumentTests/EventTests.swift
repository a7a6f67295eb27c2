// SPDX-License-Identifier: Apache-2.0

@testable import Daemon
import ElectTypes
import Election
import GoldenFile
import Paxos
import Testing

@Suite("the documents about events")
struct EventTests {
    /// One event of each kind.
    private let events = Array(sequence(first: Event.unsure, next: Self.sample(after:)))

    /// This is a switch instead of a list, so that the compiler asks for each new kind of event.
    private static func sample(after event: Event) -> Event? {
        let peer = Sample.db2
        let ballot = Ballot(round: 1, owner: peer)
        return switch event {
        case .unsure: .started(slot: 1, epoch: 1, promised: ballot)
        case .started: .decided(Sample.genesis)
        case .decided: .canvassing(slot: 1)
        case .canvassing: .candidacy(ballot)
        case .candidacy: .leads(epoch: 1)
        case .leads: .ceased(epoch: 1, .expired)
        case .ceased: .follows(peer, epoch: 1)
        case .follows: .answered(RequestID(1), .done(slot: 1))
        case .answered: .stopped
        case .stopped: .listsDiffer(peer, theirs: [], ours: [])
        case .listsDiffer: .foundedBefore(peer, theirs: [], ours: [])
        case .foundedBefore: .notBlank(peer)
        case .notBlank: .olderImage(told: 2, own: 1, by: peer)
        case .olderImage: .olderImageOf(peer, told: 2, own: 1)
        case .olderImageOf: .copied(peer)
        case .copied: .removed
        case .removed: .superseded(by: peer)
        case .superseded: .storageFailed
        case .storageFailed: .otherCluster(peer)
        case .otherCluster: .joinRefused(peer, "")
        case .joinRefused: .chosenTwice(peer, slot: 1)
        case .chosenTwice: .contradiction(peer, "")
        case .contradiction: .leaseAdapted(.seconds(2), set: .seconds(1))
        case .leaseAdapted: nil
        }
    }

    @Test("each kind of event has its row in the guide to monitoring")
    func kinds() throws {
        // The daemon and the clients make these without an event of the replica.
        let others = ["snapshot", "gap", "withdrawn", "no_quorum", "readiness", "job", "address"]
        let rows = try Page("docs/monitoring.adoc").keys(of: "kinds")
        expectSame(page: rows, code: events.map(\.kind) + others)
    }

    @Test("each kind of event has its own entry in the journal's catalog")
    func catalog() throws {
        let catalog = try Page("Packaging/systemd/electd.catalog")
        let entries = catalog.lines.filter { $0.hasPrefix("-- ") }.map { String($0.dropFirst(3)) }
        #expect(entries.sorted() == events.map(\.messageID).sorted())
        #expect(Set(entries).count == entries.count)
    }
}
