// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FakeElectd
import FoundationEssentials
import Glibc
import Linux

/// A cluster on one machine. Each host has its own directories and port, and all have one key.
final class Cluster {
    /// The lease of a cluster, in milliseconds. A busy machine can stall a daemon for a second.
    enum Lease: UInt32 {
        /// For a test that never waits for a lease, or the hold-off after a start, to expire.
        case long = 10_000
        /// For a test that waits for an expiry, but needs a stable leader before or after it.
        case expiring = 2_000

        /// Commands wait for heartbeats, so these stay frequent with any lease.
        var lines: String { "Lease=\(rawValue)ms\nHeartbeat=100ms" }
    }

    let directory: String
    let hosts: [Host]
    private let block: PortBlock

    /// - Parameters:
    ///   - names: the names of the hosts.
    ///   - lease: the lease with which the cluster is created.
    ///   - election: further lines of `[Election]` on every host, which override `lease`.
    init(_ names: [String] = ["n1", "n2", "n3"], lease: Lease = .long, election: String = "") throws
    {
        directory = TemporaryDirectory.newPath()
        try FileManager.default.createDirectory(
            atPath: directory,
            withIntermediateDirectories: true
        )
        block = try PortBlock.reserve()
        let ports = block.ports
        let members = zip(names, ports).map { "\($0)=127.0.0.1:\($1)" }
        let directory = directory
        hosts = zip(names, ports).map { name, port in
            Host(
                name: name,
                directory: directory,
                listen: "127.0.0.1:\(port)",
                members: members,
                election: "\(lease.lines)\n\(election)"
            )
        }
        for host in hosts { try host.writeConfiguration() }
    }

    deinit {
        for host in hosts { host.program = nil }
        try? FileManager.default.removeItem(atPath: directory)
    }

    subscript(_ name: String) -> Host {
        get throws {
            guard let host = hosts.first(where: { $0.name == name }) else {
                throw Failure("there is no \(name)")
            }
            return host
        }
    }

    /// Prepares the state of every host.
    func prepare() throws {
        for host in hosts {
            let code = try host.prepare()
            guard code.status == 0 else { throw Failure(code.text) }
            // The key is new, so the daemon need not listen for an older cluster.
            try Data().write(to: URL(filePath: "\(host.state)/new-cluster"))
        }
    }

    /// Prepares and starts all hosts, and waits until all know the same leader.
    func startAll() throws -> LeaderReply {
        try prepare()
        for host in hosts { try host.start() }
        return try agreed()
    }

    /// Waits until all running hosts know the same leader, with an epoch above `epoch`.
    @discardableResult
    func agreed(after epoch: UInt64 = 0) throws -> LeaderReply {
        let running = hosts.filter { $0.program?.isRunning ?? false }
        // The leader may change between two questions, so repeat them until all replies
        // are the same.
        return try eventually("the hosts agree on a leader") {
            let answers = try running.map { try $0.waitForLeader(after: epoch) }
            guard let first = answers.first else { throw Failure("no host runs") }
            let isAgreed = answers.allSatisfy {
                $0.epoch == first.epoch && $0.leader == first.leader
            }
            return isAgreed ? first : nil
        }
    }
}

/// Calls `poll` until it returns a value, and returns that value.
@discardableResult
func eventually<Value>(_ what: String, _ poll: () throws -> Value?) throws -> Value {
    let deadline = Instant.now() + .milliseconds(Program.patience)
    while .now() < deadline {
        if let value = try poll() { return value }
        usleep(10_000)
    }
    throw Failure("timed out waiting until \(what)")
}
