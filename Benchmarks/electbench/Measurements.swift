// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Glibc
import Linux

/// From SIGKILL of the leader to the next leader's page, in milliseconds.
func failover(_ leadership: Cluster.Leadership) throws -> Double {
    let killed = leadership.leader.send(SIGKILL)
    let next = try leadership.successor()
    try leadership.leader.ended(with: 128 + SIGKILL)
    return milliseconds(next.writtenAt - killed)
}

func handOverByStop(_ leadership: Cluster.Leadership) throws -> Double {
    _ = leadership.leader.send(SIGTERM)
    let taken = try timeOfHandOver(leadership)
    try leadership.leader.ended(with: 0)
    return taken
}

func handOverByTransfer(_ leadership: Cluster.Leadership) throws -> Double {
    let asking = try leadership.leader.control(["transfer", "--socket", leadership.leader.socket])
    let taken = try timeOfHandOver(leadership)
    guard try asking.end(within: 20) == 0 else { throw BenchFailure("electctl transfer failed") }
    return taken
}

/// The time from the withdrawal of the old page to the next leader's page, in milliseconds.
///
/// If the old page was written twice between two looks, the time of its withdrawal is lost. Then
/// the time of the earlier look counts, which can only make the figure worse.
private func timeOfHandOver(_ leadership: Cluster.Leadership) throws -> Double {
    var last = leadership.page
    let withdrawn = try waitFor("the withdrawal of \(leadership.leader.name)", within: 30) {
        guard let look = leadership.leader.look() else { return nil as Instant? }
        defer { last = look }
        if look.answer == .leader { return nil }
        return look.sequence == last.sequence &+ 2 ? look.writtenAt : last.seenAt
    }
    return milliseconds(try leadership.successor().writtenAt - withdrawn)
}

/// From the start of the last of three new daemons to the third page that names the leader, in
/// milliseconds.
func coldStart(_ cluster: Cluster) throws -> Double {
    var last = Instant.zero
    for host in cluster.hosts { last = try host.start() }
    var valid = cluster.hosts.map { _ in nil as Instant? }
    let third = try waitFor("the third page", within: 30) {
        for (index, host) in cluster.hosts.enumerated() where valid[index] == nil {
            if let look = host.look(), look.isValid { valid[index] = look.writtenAt }
        }
        let moments = valid.compactMap { $0 }
        return moments.count == valid.count ? moments.max() : nil
    }
    return milliseconds(third - last)
}

enum RestartKind {
    /// SIGUSR1, as for the restart by a service manager.
    case orderly
    case crash
}

/// From the signal to the first page of the new process that says "leader" under the old epoch, in
/// milliseconds; nil if leader or epoch changed.
func restart(
    _ leadership: Cluster.Leadership,
    of cluster: Cluster,
    _ kind: RestartKind
) throws -> Double? {
    let signal = kind == .orderly ? SIGUSR1 : SIGKILL
    let began = leadership.leader.send(signal)
    try leadership.leader.ended(with: kind == .orderly ? 0 : 128 + SIGKILL)
    let started = try leadership.leader.start()
    let renewed = try waitFor("a leader after the restart", within: 30) {
        let looks = cluster.hosts.compactMap { $0.look() }
        if looks.contains(where: { $0.epoch > leadership.epoch }) { return Instant.never }
        let own = leadership.leader.look()
        return own.flatMap { $0.leads && $0.writtenAt > started ? $0.writtenAt : nil }
    }
    let after = try cluster.settled()
    let isKept =
        renewed != .never && after.epoch == leadership.epoch && after.leader === leadership.leader
    return isKept ? milliseconds(renewed - began) : nil
}

/// The median, in microseconds.
///
/// This program and the daemon share one processor meanwhile. Otherwise most of the time would be
/// what the machine needs to wake another processor: 3 to 40 µs.
func costOfGetLeader(_ leader: Host, calls: Int) throws -> Double? {
    let before = try [0, leader.pid].map { (pid: $0, processors: try Processors(of: $0)) }
    let one = before[0].processors.first
    defer { for process in before { try? process.processors.confine(process.pid) } }
    for process in before { try one.confine(process.pid) }
    var electd = try Electd(socket: leader.socket)
    var taken: [Double] = []
    for _ in 0..<calls {
        let start = Instant.now()
        _ = try electd.leader()
        taken.append(milliseconds(.now() - start) * 1000)
    }
    return taken.median
}

/// In nanoseconds, including a reading of the clock; nil if the lease ended meanwhile.
func costOfLeasePage(_ path: String) throws -> Double? {
    var page = try LeasePageReader(path: path)
    return nanoseconds { page.lease() != nil }
}

func costOfClock() -> Double? { nanoseconds { Instant.now() > .zero } }

/// The time of one call, or nil if a call returns false. The batches are so short that the
/// scheduler interrupts few of them.
private func nanoseconds(of call: () -> Bool) -> Double? {
    let batch = 2000
    var taken: [Double] = []
    for _ in 0..<200 {
        let start = Instant.now()
        for _ in 0..<batch where !call() { return nil }
        taken.append(Double((Instant.now() - start).nanoseconds) / Double(batch))
    }
    return taken.median
}

/// The median from start to exit, in milliseconds; nil if the host knew no leader.
func costOfCommand(_ words: [String], on host: Host) throws -> Double? {
    var taken: [Double] = []
    for _ in 0..<21 {
        let start = Instant.now()
        let status = try host.control(words + ["--socket", host.socket]).end()
        taken.append(milliseconds(.now() - start))
        if status == ExitCode.unknown.rawValue { return nil }
        guard status == 0 else { throw BenchFailure("\(words) exits with \(status)") }
    }
    return taken.median
}

func milliseconds(_ span: TimeSpan) -> Double { Double(span.nanoseconds) / 1e6 }
