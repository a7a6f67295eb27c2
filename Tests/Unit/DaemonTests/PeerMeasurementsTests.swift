// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import Paxos
import StateStore
import Testing
import Wire

@testable import Daemon

/// Three hosts measure their round trips. Time is simulated.
@Suite("measuring round trips between members")
struct PeerMeasurementsTests {
    private func at(_ milliseconds: Int64) -> Instant {
        Instant(nanoseconds: milliseconds * 1_000_000)
    }

    private func reply(
        sent: Int64,
        clock: Instant,
        trips: [ProbeReply.Trip] = []
    ) -> ProbeReply {
        ProbeReply(sentAt: at(sent), clock: clock, release: "0.2.0", trips: trips)
    }

    @Test("probes are sent only during a measurement, and rarely in a large cluster")
    func rounds() {
        var measurements = PeerMeasurements()
        #expect(measurements.deadline == nil)
        #expect(measurements.dueProbe(members: 25, at: at(1000)) == nil)
        #expect(measurements.begin(own: true, at: at(1000)) == at(2500))
        var rounds: [Int64] = []
        while let due = measurements.deadline, rounds.count < 100 {
            guard let probe = measurements.dueProbe(members: 25, at: due) else { break }
            #expect(probe.requestsMeasurement)
            rounds.append(due.nanoseconds / 1_000_000)
        }
        #expect(rounds == [1000, 1250, 1500, 1750, 2000, 2250])
        #expect(measurements.deadline == nil)
    }

    @Test(
        "of the addresses of a name, one that has died is named, and one that never worked is not"
    )
    func addressesOfAName() throws {
        let addresses = (1...3).map { SocketAddress(ipv4: (10, 0, $0, 2), port: 7377) }
        let member = MemberEntry(id: Samples.db2, addresses: ["db2:7377"])
        var probes = AddressProbes()
        probes.begin([member]) { _ in addresses }
        for sent in probes.probes(at: at(1)) where sent.address == addresses[0] {
            let read = try Message.decode(sent.bytes, spoken: 1...1, digest: SHA256Digest.self)
            guard case .probe(let probe) = read else { continue }
            let reply = ProbeReply(sentAt: probe.sentAt, clock: .zero, release: "", trips: [])
            _ = probes.markIfAnswered(reply, from: member.id)
        }
        let both = probes.results(for: member) { $0 != addresses[2] }
        #expect(both.map(\.address) == ["10.0.1.2:7377", "10.0.2.2:7377"])
        #expect(both.map(\.answers) == [true, false])
        let one = probes.results(for: member) { $0 == addresses[0] }
        #expect(one.map(\.address) == ["db2:7377"] && one.map(\.answers) == [true])
    }

    @Test(
        "scattered gaps count as packet loss, but a handshake, a restart and late replies do not",
        arguments: [("++++++", 0), ("---+++", 0), ("++---+", 0), ("+++---", 0), ("-+-+-+-", 40)]
    )
    func loss(replies: String, percent: Int) throws {
        let member = MemberEntry(id: Samples.db2, addresses: ["db2:7377"])
        var probes = AddressProbes()
        probes.begin([member]) { _ in [SocketAddress(ipv4: (10, 0, 0, 2), port: 7377)] }
        for mark in replies {
            let short = probes.probes(at: at(1))[0].bytes
            let read = try Message.decode(short, spoken: 1...1, digest: SHA256Digest.self)
            guard mark == "+", case .probe(let probe) = read else { continue }
            let reply = ProbeReply(sentAt: probe.sentAt, clock: .zero, release: "", trips: [])
            _ = probes.markIfAnswered(reply, from: member.id)
        }
        let result = probes.results(for: member) { _ in true }[0]
        #expect(result.lossPercent == percent && result.probes == replies.count)
    }

    @Test("a host that was asked to measure does so for a while and asks no other host")
    func prompted() {
        var measurements = PeerMeasurements()
        #expect(measurements.begin(own: false, at: at(0)) == at(600))
        #expect(measurements.dueProbe(members: 25, at: at(0))?.requestsMeasurement == false)
        #expect(
            measurements.begin(own: false, at: at(250)) == at(850),
            "each prompt makes it longer"
        )
        #expect(measurements.begin(own: true, at: at(300)) == at(1800))
        #expect(measurements.dueProbe(members: 25, at: at(300))?.requestsMeasurement == true)
    }

    @Test("two hosts that measure at the same time both come to an end")
    func prompting() {
        var hosts = [PeerMeasurements(), PeerMeasurements()]
        var last: Int64 = 0
        for moment in 0..<10_000 as Range<Int64> {
            if moment == 0 { _ = hosts[0].begin(own: true, at: at(moment)) }
            if moment == 700 { _ = hosts[1].begin(own: true, at: at(moment)) }
            for host in hosts.indices {
                guard let probe = hosts[host].dueProbe(members: 25, at: at(moment)) else {
                    continue
                }
                last = moment
                if probe.requestsMeasurement {
                    _ = hosts[1 - host].begin(own: false, at: at(moment))
                }
            }
        }
        #expect(hosts.allSatisfy { $0.deadline == nil })
        #expect((700 + 1250..<700 + 1500 + 600).contains(last), "the last probe is of \(last) ms")
    }

    @Test("a member that died during another host's measurement does not count as answering")
    func died() {
        var measurements = PeerMeasurements()
        for moment in stride(from: 0, through: 5500, by: 250) as StrideThrough<Int64> {
            if moment < 4000 { _ = measurements.begin(own: false, at: at(moment)) }
            if moment == 4000 { #expect(measurements.begin(own: true, at: at(4000)) == at(5500)) }
            _ = measurements.dueProbe(members: 25, at: at(moment))
            let living = reply(sent: moment, clock: at(moment))
            measurements.heard(living, from: Samples.db3, at: at(moment + 2))
            guard moment < 4000 else { continue }
            measurements.heard(living, from: Samples.db2, at: at(moment + 2))
        }
        let members = [Samples.db1, Samples.db2, Samples.db3]
        let hosts = measurements.results(for: members, me: Samples.db1)
        #expect(hosts.map(\.answered) == [true, false, true])
    }

    @Test("a host that was upgraded meanwhile is shown with its new release")
    func updated() {
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(0))
        let old = ProbeReply(sentAt: at(0), clock: at(0), release: "0.1.0", trips: [])
        measurements.heard(old, from: Samples.db2, at: at(2))
        measurements.heard(reply(sent: 250, clock: at(250)), from: Samples.db2, at: at(252))
        let host = measurements.results(for: [Samples.db2], me: Samples.db1)[0]
        #expect(host.release == "0.2.0")
    }

    @Test("replies are kept only during a measurement, and only of as many nodes as a cluster has")
    func strangers() {
        var measurements = PeerMeasurements()
        let probe = Probe(sentAt: at(0), requestsMeasurement: false)
        measurements.heard(reply(sent: 0, clock: at(0)), from: Samples.db2, at: at(1))
        #expect(measurements.reply(to: probe, at: at(1)).trips.isEmpty)
        _ = measurements.begin(own: true, at: at(0))
        for number in 0..<ClusterState.memberLimit + 5 {
            let node = NodeID(name: "x\(number)", key: Samples.db2.key)
            measurements.heard(reply(sent: 0, clock: at(0)), from: node, at: at(1))
        }
        let kept = measurements.reply(to: probe, at: at(1))
        #expect(kept.trips.count == ClusterState.memberLimit)
        #expect(!kept.encoded.isEmpty)
    }

    @Test("the shortest round trip counts, and other hosts' results are passed on unchanged")
    func results() {
        let members = [Samples.db1, Samples.db2, Samples.db3]
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(0))
        measurements.heard(reply(sent: 0, clock: at(70_000)), from: Samples.db2, at: at(4))
        let trip = ProbeReply.Trip(node: Samples.db1, span: .milliseconds(3))
        let second = reply(sent: 1000, clock: at(71_000), trips: [trip])
        measurements.heard(second, from: Samples.db2, at: at(1002))
        let hosts = measurements.results(for: members, me: Samples.db1)
        #expect(hosts.map(\.name) == ["db1", "db2", "db3"])
        #expect(hosts.map(\.answered) == [true, true, false])
        #expect(hosts[0].ways == [Way(to: "db2", roundTrip: 2_000_000)])
        #expect(hosts[1].ways == [Way(to: "db1", roundTrip: 3_000_000)])
        #expect(hosts[1].release == "0.2.0")
        let told = measurements.reply(
            to: Probe(sentAt: at(7), requestsMeasurement: false),
            at: at(1003)
        )
        #expect(told.sentAt == at(7) && told.clock == at(1003))
        #expect(told.trips == [ProbeReply.Trip(node: Samples.db2, span: .milliseconds(2))])
    }

    @Test("a faster clock is detected, with the possible error")
    func clocks() {
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(0))
        // Both round trips take 2 ms. In one second of our clock, its clock advances by 1,002 ms.
        measurements.heard(reply(sent: 0, clock: at(5_001)), from: Samples.db2, at: at(2))
        measurements.heard(reply(sent: 1000, clock: at(6_003)), from: Samples.db2, at: at(1002))
        let host = measurements.results(for: [Samples.db2], me: Samples.db1)[0]
        #expect(host.clockPPM == 2000)
        #expect(host.clockErrorPPM == 2001)
    }

    @Test("a member lags if it lacks a decree that another one had a second before the end")
    func lagging() {
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(0))
        for (sent, node, slot) in [
            (0, Samples.db2, 7), (0, Samples.db3, 6), (1250, Samples.db2, 8),
        ] as [(Int64, NodeID, Slot)] {
            var reply = reply(sent: sent, clock: at(sent))
            reply.durableSlot = slot
            measurements.heard(reply, from: node, at: at(sent + 2))
        }
        #expect(measurements.slot(missedBy: Samples.db2, own: nil) == nil)
        #expect(measurements.slot(missedBy: Samples.db3, own: nil) == 7)
        #expect(measurements.slot(missedBy: Samples.db1, own: 6) == 7)
        #expect(measurements.slot(missedBy: Samples.db1, own: 7) == nil, "decree 8 is too new")
    }

    @Test("a single reading gives no clock rate")
    func oneReading() {
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(0))
        measurements.heard(reply(sent: 0, clock: at(1)), from: Samples.db2, at: at(2))
        let host = measurements.results(for: [Samples.db2], me: Samples.db1)[0]
        #expect(host.clockPPM == nil && host.answered)
    }

    @Test("a reply from the future or to an old probe is ignored")
    func ignoresStaleReplies() {
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(5000))
        measurements.heard(reply(sent: 5010, clock: at(1)), from: Samples.db2, at: at(5002))
        measurements.heard(reply(sent: 1000, clock: at(1)), from: Samples.db2, at: at(5002))
        #expect(!measurements.results(for: [Samples.db2], me: Samples.db1)[0].answered)
    }

    @Test("the next measurement starts without old results")
    func restarted() {
        var measurements = PeerMeasurements()
        _ = measurements.begin(own: true, at: at(0))
        measurements.heard(reply(sent: 0, clock: at(1)), from: Samples.db2, at: at(2))
        _ = measurements.begin(own: true, at: at(60_000))
        #expect(!measurements.results(for: [Samples.db2], me: Samples.db1)[0].answered)
    }
}
