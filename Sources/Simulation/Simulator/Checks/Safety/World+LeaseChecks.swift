// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat
import Session
import Wire

extension World {
    /// Applications of two hosts never believe at the same time that they lead.
    func leasesNeverOverlap(_ host: Int) {
        guard leads(host) else { return }
        let own = cluster(of: hosts[host].page.decree)
        for other in hosts.indices where other != host && leads(other) {
            // Each cluster has its own leader and its own epochs.
            guard cluster(of: hosts[other].page.decree) == own, !mayOverlap(host, other) else {
                continue
            }
            violate(
                "leasesNeverOverlap",
                "\(hosts[host].node) takes epoch \(hosts[host].page.decree?.epoch ?? 0) while "
                    + "\(hosts[other].node) holds \(hosts[other].page.decree?.epoch ?? 0)"
            )
        }
    }

    /// Whether the older lease is counted as in release 0.1.0: too long while a clock is slewed.
    func mayOverlap(_ host: Int, _ other: Int) -> Bool {
        let epochs = [host, other].map { hosts[$0].page.decree?.epoch ?? 0 }
        return hosts[epochs[0] < epochs[1] ? host : other].countsByDrift
    }

    /// Only votes and grants of voters make a majority.
    /// R14, who leads.
    func observersNeverCount(_ host: Int) {
        guard !restsOnGrants(host), let process = hosts[host].process else { return }
        let grants = process.grants.map { "\($0.node) until \($0.value.nanoseconds)" }
        violate(
            "observersNeverCount",
            "\(hosts[host].node) leads until \(hosts[host].page.validUntil.nanoseconds) by the "
                + "grants of \(grants), no majority of the voters"
        )
    }

    /// Whether grants of a majority last as long as a leader's page says, or its lease is
    /// inherited. True for other hosts.
    ///
    /// The replica may lead by a newer decree, which the page does not show until it is on disk
    /// (R5b). So the voters of newer decrees of the same epoch count as well.
    func restsOnGrants(_ host: Int) -> Bool {
        guard leads(host), let process = hosts[host].process, let decree = hosts[host].page.decree
        else { return true }
        let node = hosts[host].node
        let end = hosts[host].page.validUntil
        func isGranted(by quorum: Quorum) -> Bool {
            quorum.isMet { voter in
                voter == node || process.grants[voter].map { $0 >= end } ?? false
            }
        }
        if process.inherited == end || isGranted(by: decree.quorum) { return true }
        return histories[cluster(of: decree)].chosen.contains {
            $0.slot > decree.slot && $0.epoch == decree.epoch && isGranted(by: $0.quorum)
        }
    }

    /// Whether the host sends to the present address of the other one.
    func finds(_ host: Int, _ other: Int) -> Bool {
        let place = hosts[other].place
        if place.number == 0 || hosts[host].process?.links[other].heardFrom == place.number {
            return true
        }
        return isWritten(hosts[other].place, of: other, in: hosts[host].page.decree)
    }

    func willKnow(_ host: Int, _ other: Int) -> Bool {
        let newest = histories[cluster(of: host)].newest
        return knows(host, other) && isWritten(hosts[other].place, of: other, in: newest)
    }

    mutating func greet(_ host: Int, _ other: Int) {
        step(host, .connected(hosts[other].node))
    }

    /// Begins a handshake, at most once a second.
    mutating func suspect(_ host: Int, _ other: Int) {
        guard let link = hosts[host].process?.links[other] else { return }
        if let at = link.suspected, now - at < 1_000_000_000 { return }
        hosts[host].process?.links[other].suspected = now
        beginHandshake(host, other)
    }

    /// The other host has a new address: restarts the handshake there.
    mutating func beginAnew(_ host: Int, _ other: Int) {
        guard hosts[host].process?.links[other].opening != nil else { return }
        hosts[host].process?.links[other].opening = nil
        beginHandshake(host, other)
    }
}
