// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import Election
import Glibc
import Linux
import SystemPackage

/// One daemon of a sandbox, with its files.
struct SandboxHost {
    let name: String
    let address: String
    let directory: String
    private(set) var process: Int32 = 0

    var isRunning: Bool { process != 0 && Children.isRunning(process) }
    var socket: String { RuntimeFile.socket.path(in: directory) }
    var log: String { HostProbe.file("\(directory)/electd.log") ?? "" }

    func prepare(members: InitialList, keyFile: String, programs: [String]) throws {
        let configuration = """
            [Cluster]
            Name=sandbox
            Key=\(keyFile)
            [Node]
            Name=\(name)
            Listen=\(address)
            Address=\(address)
            [Paths]
            State=\(directory)/state
            Runtime=\(directory)
            [Ready]
            \(programs.map { "Program=\($0)\n" }.joined())
            """
        let file = try Directory.create(directory, mode: 0o755).create("electd.conf", mode: 0o644)
        try file.write(Array(configuration.utf8), at: 0)
        try members.prepare(name, at: "\(directory)/state", isKeyNew: true)
    }

    mutating func start(hiding variables: [String]) throws(SystemError) {
        let log = try Directory.open(directory).create("electd.log", mode: 0o644)
        var launch = Launch([Self.daemon, "--config", "\(directory)/electd.conf"])
        launch.streams = (nil, log.descriptor.rawValue, log.descriptor.rawValue)
        launch.variables = variables.map { ($0, nil) }
        // Ctrl-C must not reach the daemons, because the command may need them for its clean-up.
        launch.group = .new
        launch.signalAtParentEnd = SIGKILL
        process = try launch.start()
    }

    /// Prefers the electd that was built or installed with this electctl. An ordinary user often
    /// has no sbin directory in $PATH.
    private static var daemon: String {
        let directory = FilePath(SymbolicLink.resolve("/proc/self/exe")).removingLastComponent()
        let candidates = ["\(directory)/electd", "\(directory)/../sbin/electd"]
        return candidates.first(where: FileSystem.isExecutable) ?? "electd"
    }
}
