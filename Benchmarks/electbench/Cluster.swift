// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import Linux
import Synchronization

/// Three hosts on loopback.
final class Cluster {
    let hosts: [Host]
    private let settings: LeaseSettings

    /// The leader at a moment at which all hosts agree.
    struct Leadership {
        var leader: Host
        var others: [Host]
        var epoch: UInt64
        var page: PageLook
    }

    /// Prepares the hosts, and starts no daemon.
    init(at site: Site, settings: LeaseSettings) throws {
        let key = "\(site.disk)/cluster.key"
        hosts = try ["n1", "n2", "n3"].map { host in try Host(host, at: site) }
        self.settings = settings
        let ports = try freePorts(hosts.count)
        let members = zip(hosts, ports).map { "\($0.name)=127.0.0.1:\($1)" }
        for (host, port) in zip(hosts, ports) {
            try host.prepare(
                port: port,
                members: members,
                election: settings.text,
                key: key
            )
        }
    }

    func start() throws {
        for host in hosts { try host.start() }
    }

    /// Waits until all three lease pages name one leader.
    func settled() throws -> Leadership {
        try waitFor("one leader on three pages", within: 30) {
            let looks = hosts.compactMap { $0.look() }
            guard looks.count == hosts.count, looks.allSatisfy(\.isValid),
                Set(looks.map(\.epoch)).count == 1, looks.count(where: \.leads) == 1,
                let index = looks.firstIndex(where: \.leads)
            else { return nil }
            let leader = hosts[index]
            return Leadership(
                leader: leader,
                others: hosts.filter { $0 !== leader },
                epoch: looks[index].epoch,
                page: looks[index]
            )
        }
    }

    /// Waits for the next renewal and then for this part of a heartbeat, so that the runs of a
    /// figure begin at every phase of it.
    ///
    /// Before that it waits for the end of all hold-offs (R7), which would delay an election.
    func settled(phase: Double) throws -> Leadership {
        let free = (hosts.map(\.startedAt).max() ?? .zero) + settings.lease + settings.lease / 10
        try waitFor("the end of all hold-offs", within: 30) { Instant.now() >= free ? () : nil }
        let leadership = try settled()
        let renewed = try waitFor("a renewal", within: 30) {
            leadership.leader.look().flatMap { $0.sequence != leadership.page.sequence ? $0 : nil }
        }
        let moment = renewed.writtenAt + settings.heartbeat * Int(phase * 1000) / 1000
        try waitFor("a moment between two heartbeats", within: 30) {
            Instant.now() >= moment ? () : nil
        }
        return try settled()
    }

    func end() {
        for host in hosts { host.end() }
    }
}

extension Cluster.Leadership {
    func successor() throws -> PageLook {
        try waitFor("the next leader", within: 30) {
            others.compactMap { $0.look() }.first { $0.leads && $0.epoch > epoch }
        }
    }
}

/// Each port is kept open until all are known, so that they differ.
func freePorts(_ count: Int, _ found: [UInt16] = []) throws -> [UInt16] {
    guard found.count < count else { return found }
    let socket = try UDPSocket(bind: SocketAddress(ipv4: (127, 0, 0, 1), port: 0))
    let ports = try freePorts(count, found + [socket.local.port])
    _ = socket.descriptor
    return ports
}

final class Host {
    let name: String
    private let directory: String
    private let runtime: String
    private let programs: String
    private var child: Child?
    private(set) var startedAt = Instant.zero
    private var page: PageView?

    init(_ name: String, at site: Site) throws {
        self.name = name
        directory = "\(site.disk)/\(name)"
        runtime = "\(site.memory)/\(name)-run"
        programs = site.programs
        _ = try Directory.create(directory, mode: 0o755)
    }

    var socket: String { "\(runtime)/electd.sock" }
    var lease: String { "\(runtime)/lease" }
    var pid: pid_t { child?.pid ?? -1 }

    func prepare(port: UInt16, members: [String], election: String, key: String) throws {
        let text = """
            [Cluster]
            Name=bench
            Key=\(key)
            [Node]
            Name=\(name)
            Listen=127.0.0.1:\(port)
            [Election]
            \(election)
            [Paths]
            State=\(directory)/state
            Runtime=\(runtime)

            """
        let place = try Directory.open(directory)
        try place.replace("electd.conf", with: Array(text.utf8), mode: 0o600, durable: false)
        let arguments = ["init", "--config", "\(directory)/electd.conf"]
        let listed = members.flatMap { ["--member", $0] }
        let status = try control(arguments + listed).end(within: 20)
        guard status == 0 else {
            throw BenchFailure("electctl init of \(name) exits with \(status), \(reason)")
        }
        // The key is new, so the daemon need not listen for an older cluster.
        try Directory.open("\(directory)/state")
            .replace("new-cluster", with: [], mode: 0o600, durable: false)
    }

    /// Returns the time just before.
    @discardableResult
    func start() throws -> Instant {
        startedAt = .now()
        child = try Child(
            "\(programs)/electd",
            ["--config", "\(directory)/electd.conf"],
            output: "\(directory)/journal"
        )
        return startedAt
    }

    func control(_ arguments: [String]) throws -> Child {
        try Child("\(programs)/electctl", arguments, output: "\(directory)/electctl.out")
    }

    /// Returns the time just before.
    func send(_ signal: Int32) -> Instant {
        let now = Instant.now()
        child?.send(signal)
        return now
    }

    func ended(with expected: Int32) throws {
        guard let status = try child?.end(within: 20) else { return }
        child = nil
        guard status == expected else {
            throw BenchFailure("electd \(name) exits with \(status), not \(expected), \(reason)")
        }
    }

    func end() {
        child = nil
    }

    /// Nil if there is no page yet, or while it is written.
    func look() -> PageLook? {
        if page == nil { page = try? PageView(lease) }
        return page?.look()
    }

    private var reason: String {
        let said = (try? text("\(directory)/journal", limit: 1 << 20)) ?? ""
        let asked = (try? text("\(directory)/electctl.out", limit: 1 << 20)) ?? ""
        return "after: "
            + (said + "\n" + asked).split(separator: "\n").suffix(3).joined(separator: "; ")
    }
}

struct PageLook {
    var answer: LeaseAnswer
    /// Grows by two with each write.
    var sequence: UInt32
    var epoch: UInt64
    var validUntil: Instant
    /// On the clock that this program reads as well.
    var writtenAt: Instant
    var seenAt: Instant

    var isValid: Bool {
        (answer == .leader || answer == .follower) && epoch > 0 && seenAt < validUntil
    }

    var leads: Bool { isValid && answer == .leader }
}

final class PageView {
    private let mapping: SharedMapping

    init(_ path: String) throws {
        let file = try File.open(path)
        mapping = try SharedMapping(file, count: LeasePageLayout.size, writable: false)
    }

    /// Nil while the daemon writes the page.
    func look() -> PageLook? {
        let before = mapping.load32(at: LeasePageLayout.sequenceOffset, .acquire)
        let answer = mapping.load32(at: LeasePageLayout.answerOffset, .relaxed)
        let look = PageLook(
            answer: LeaseAnswer(rawValue: answer) ?? .unsure,
            sequence: before,
            epoch: mapping.load64(at: LeasePageLayout.epochOffset, .relaxed),
            validUntil: time(LeasePageLayout.validUntilOffset),
            writtenAt: time(LeasePageLayout.writtenAtOffset),
            seenAt: .now()
        )
        atomicMemoryFence(ordering: .acquiring)
        let after = mapping.load32(at: LeasePageLayout.sequenceOffset, .relaxed)
        return before == after && before & 1 == 0 ? look : nil
    }

    private func time(_ offset: Int) -> Instant {
        Instant(mapping.load64(at: offset, .relaxed))
    }
}
