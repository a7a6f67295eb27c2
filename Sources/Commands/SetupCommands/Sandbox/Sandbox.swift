// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectClient
import ElectTypes
import Election
import FoundationEssentials
import Glibc
import Linux
import SystemPackage

/// A cluster on loopback, whose daemons are children of this process.
struct Sandbox: ~Copyable {
    /// A signal that ends this process once the sandbox has been removed.
    struct Interruption: Error {
        let signal: Int32
    }

    private(set) var hosts: [SandboxHost] = []
    private let directory: String
    private let signals: SignalForwarder

    private static let startTimeout = TimeSpan.seconds(30)
    /// Variables to hide from the daemons. If the caller is a systemd service, they would otherwise
    /// use its cluster key, or send notifications in its name.
    private static let serviceVariables = ["CREDENTIALS_DIRECTORY", "NOTIFY_SOCKET"]
    /// The caller's own variables of electd, which belong to another cluster.
    private static var clusterVariables: [String] {
        ProcessInfo.processInfo.environment.keys.filter { $0.hasPrefix("ELECTD_") }
    }

    init() throws(SystemError) {
        let signals = try SignalForwarder()
        directory = try Self.createDirectory()
        self.signals = signals
    }

    /// Starts the daemons, and waits until all of them see the first host as the leader.
    mutating func start(hostCount: Int, programs: [String]) throws {
        hosts = try Self.freeAddresses(count: hostCount).enumerated().map { index, address in
            let name = "db\(index + 1)"
            return SandboxHost(name: name, address: address, directory: "\(directory)/\(name)")
        }
        let members = InitialList(hosts.map { .init(name: $0.name, addresses: [$0.address]) })
        let keyFile = "\(directory)/cluster.key"
        try ClusterKey.make().write(to: FilePath(keyFile))
        for host in hosts {
            try host.prepare(members: members, keyFile: keyFile, programs: programs)
        }
        let hidden: [String] = Self.clusterVariables + Self.serviceVariables
        for index in hosts.indices { try hosts[index].start(hiding: hidden) }
        let deadline = Instant.now() + Self.startTimeout
        while let host = hosts.first(where: { !followsFirstHost($0) }) {
            try wait(timeout: .milliseconds(20))
            if let failed = hosts.first(where: { !$0.isRunning }) {
                throw Failure(.failure, "cannot start electd for \(failed.name):\n\(failed.log)")
            }
            guard .now() < deadline else {
                throw Failure(.failure, "\(host.name) has found no leader in time:\n\(host.log)")
            }
        }
    }

    /// Runs a command against the cluster, and returns its exit status.
    func run(_ command: [[CChar]]) throws -> Int32 {
        let variables = [
            "ELECTD_SOCKET": [hosts[0].socket],
            "ELECTD_SANDBOX_HOSTS": hosts.map(\.name),
            "ELECTD_SANDBOX_SOCKETS": hosts.map(\.socket),
            "ELECTD_SANDBOX_PIDS": hosts.map { "\($0.process)" },
        ]
        var launch = Launch(bytes: command)
        launch.variables = Self.clusterVariables.map { ($0, nil) }
        for (name, values) in variables {
            launch.variables.append((name, values.joined(separator: " ")))
        }
        launch.signalAtParentEnd = SIGTERM
        // The command must not start after a signal that has arrived since the last wait.
        try wait(timeout: .zero)
        let status = try signals.runToEnd(launch.start)
        if signals.wasEndedByControlC(status: status) { throw Interruption(signal: SIGINT) }
        return status
    }

    /// Waits until a daemon ends or the timeout has passed. Throws `Interruption` after a signal.
    func wait(timeout: TimeSpan? = nil) throws {
        signals.sleep(for: timeout)
        if let signal = signals.interruption { throw Interruption(signal: signal) }
        // Reap the daemons that have ended, because a test may wait for their processes to vanish.
        while (try? Children.next()) != nil {}
    }

    /// Kills the daemons and deletes their files. It uses SIGKILL, because no clean shutdown is
    /// needed, and a test may have frozen a daemon.
    func remove() {
        for host in hosts where host.isRunning {
            Signals.send(SIGKILL, to: host.process)
            Children.wait(for: host.process)
        }
        do { try FileManager.default.removeItem(atPath: directory) } catch {
            standardError("electctl: cannot remove \(directory): \(error)")
        }
    }

    /// Whether `host` sees the first host as the leader and all voters as reachable. If another
    /// host leads, this requests a transfer, because $ELECTD_SOCKET points to the first host.
    private func followsFirstHost(_ host: SandboxHost) -> Bool {
        let daemon = LocalDaemon(at: host.socket).briefly
        guard let status = try? daemon.status(), let leader = status.answer.leader else {
            return false
        }
        if leader == hosts[0].name {
            return status.members.count { $0.role == .voter && $0.condition.answers } == hosts.count
        }
        _ = try? daemon.transfer(to: hosts[0].name)
        return false
    }

    private static func freeAddresses(count: Int) throws(SystemError) -> [String] {
        var addresses: Set<String> = []
        while addresses.count < count {
            let socket = try UDPSocket(bind: SocketAddress(ipv4: (127, 0, 0, 1), port: 0))
            addresses.insert(socket.local.description)
        }
        return addresses.sorted()
    }

    private static func createDirectory() throws(SystemError) -> String {
        let preferred = ProcessInfo.processInfo.environment["TMPDIR"] ?? ""
        // The path of a socket is limited to 107 bytes, and scripts use these paths without quotes.
        let isUsable =
            preferred.hasPrefix("/") && preferred.utf8.count <= 60
            && preferred.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
        let parent = FilePath(isUsable ? preferred : "/tmp").string
        return try FileSystem.createTemporaryDirectory(named: "electd-sandbox", in: parent)
    }
}
