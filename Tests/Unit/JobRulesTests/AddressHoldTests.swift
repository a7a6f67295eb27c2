// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct AddressHoldTests {
    private let host = JobUnderTest()
    private let digest = AddressNote.digest(of: ["::1"])

    /// With a lease of 8 s, an address has expired after 12 s.
    init() {
        host.jobs.holdLimit = .seconds(1)
        host.facts.leadership = .here(
            .init(epoch: 1, writtenAt: .zero, validUntil: host.now + .seconds(8))
        )
    }

    private func expectHandoverAtExpiry() {
        host.change { $0.facts.election.handsOver = true }
        host.pass(11_999)
        #expect(host.jobs.local.isHeld)
        host.pass(1)
        #expect(!host.jobs.local.isHeld)
    }

    @Test("a hand-over waits for the removal of an address, and no longer")
    func removed() {
        host.change { $0.jobs.holdAddress("::1", on: 7) }
        host.change { $0.facts.election.handsOver = true }
        host.change { $0.jobs.holdAddress("::1", on: 7) }
        #expect(host.jobs.local.isHeld)
        host.change {
            $0.jobs.holdAddress(nil, on: 7)
            $0.jobs.close(7)
        }
        #expect(!host.jobs.local.isHeld)
    }

    @Test("the address of a killed holder is awaited until it expires", arguments: [false, true])
    func abandoned(diesAtOnce: Bool) {
        host.jobs.holdAddress("::1", on: 7)
        if !diesAtOnce { host.step() }
        host.change { $0.jobs.close(7) }
        #expect(host.jobs.connections == [])
        expectHandoverAtExpiry()
    }

    @Test("the address of a holder that hangs is awaited beyond HoldLimit=")
    func frozen() {
        let effects = host.change { $0.jobs.holdAddress("::1", on: 7) }
        #expect(
            effects.contains(.noteAddresses(.init(endsBy: host.now + .seconds(12), digest: digest)))
        )
        expectHandoverAtExpiry()
    }

    @Test(
        "a restarted daemon waits for an address, but not for an impossible time",
        arguments: [12, 999]
    )
    func restart(noted: Int) {
        let run = PreviousProcess(
            addresses: .init(endsBy: host.now + .seconds(noted), digest: digest)
        )
        host.jobs.resume(run, longestLease: .seconds(8), at: host.now)
        expectHandoverAtExpiry()
    }

    @Test(
        "that wait ends when the holders of the same addresses have connected again",
        arguments: [([], false), (["::1"], false), (["::2"], true), (["::1", "::2"], true)]
    )
    func reconnected(noted: [String], waits: Bool) {
        let note = AddressNote(endsBy: .never, digest: AddressNote.digest(of: noted))
        host.jobs.resume(PreviousProcess(addresses: note), longestLease: .seconds(8), at: host.now)
        for address in ["::1", nil] { host.change { $0.jobs.holdAddress(address, on: 7) } }
        #expect(host.jobs.local.isHeld == waits)
    }

    @Test("an address that is added during that wait is not forgotten in a second restart")
    func addedMeanwhile() {
        let run = PreviousProcess(addresses: AddressNote(endsBy: .never, digest: digest))
        host.jobs.resume(run, longestLease: .seconds(8), at: host.now)
        let note = AddressNote(endsBy: host.now + .seconds(12), digest: AddressNote.unknown)
        #expect(host.change { $0.jobs.holdAddress("::2", on: 8) }.contains(.noteAddresses(note)))
    }

    @Test("neither repeated calls nor new connections delay a hand-over without end")
    func bounded() {
        host.change { $0.jobs.holdAddress("::1", on: 7) }
        host.change { $0.facts.election.handsOver = true }
        for connection: UInt64 in 10..<30 {
            host.change { for id in [7, connection] { $0.jobs.holdAddress("::1", on: id) } }
            host.change { $0.jobs.close(connection) }
            host.pass(1_000)
        }
        #expect(!host.jobs.local.isHeld)
    }
}
