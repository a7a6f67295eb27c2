// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import Linux

/// One host of a test cluster, with its files and its daemon.
final class Host {
    let name: String
    let directory: String
    let listen: String
    let members: [String]
    let election: String
    /// The daemon. It is killed when this becomes nil.
    var program: Program?

    var configuration: String { "\(directory)/\(name).conf" }
    var state: String { "\(directory)/\(name).state" }
    var runtime: String { "\(directory)/\(name)" }
    var socket: String { "\(runtime)/electd.sock" }
    var page: String { "\(runtime)/lease" }
    var key: String { "\(directory)/cluster.key" }

    init(
        name: String,
        directory: String,
        listen: String,
        members: [String],
        election: String
    ) {
        self.name = name
        self.directory = directory
        self.listen = listen
        self.members = members
        self.election = election
    }

    /// Writes electd.conf, with further lines at its end.
    func writeConfiguration(more: String = "") throws {
        let text = """
            [Cluster]
            Name=test
            Key=\(key)
            [Node]
            Name=\(name)
            Listen=\(listen)
            [Election]
            \(election)
            [Paths]
            State=\(state)
            Runtime=\(runtime)
            \(more)
            """
        try Data(text.utf8).write(to: URL(filePath: configuration))
    }

    /// Waits until the status meets a condition, now or after an event.
    @discardableResult
    func wait(_ what: String, until isSo: (Status) -> Bool) throws -> Status {
        var watch = try Watch(socket: socket)
        let deadline = BootClock.now() + Int64(Program.patience) * 1_000_000
        var last = try status()
        while !isSo(last), BootClock.now() < deadline {
            switch try watch.next(timeout: .milliseconds(200)) {
            case .snapshot(let status): last = status
            case .event(let event): last = event.status
            case .gap, nil: last = try status()
            }
        }
        guard isSo(last) else { throw Failure("\(name) still waits for \(what): \(last)") }
        return last
    }

    /// Runs `electctl init`, or `create` for a cluster of one.
    func prepare() throws -> (status: Int32, text: String) {
        let command =
            members.count == 1
            ? ["create", "test", "--force"] : ["init"] + members.flatMap { ["--member", $0] }
        return try run("electctl", command + ["--config", configuration])
    }

    /// Runs a program to its end.
    func run(_ name: String, _ arguments: [String]) throws -> (status: Int32, text: String) {
        let program = try Program(name, arguments, environment: ["ELECTD_SOCKET=\(socket)"])
        let text = try program.everything() + program.everythingWritten()
        return (try program.waitForEnd(), text)
    }

    /// Starts the daemon, and returns once its socket is open.
    func start() throws {
        let program = try Program("electd", ["--config", configuration])
        self.program = program
        guard try program.says("started: ") else {
            throw Failure("\(name) does not start: \(try program.everything())")
        }
    }

    /// Ends the daemon without a warning.
    func crash() throws {
        program?.send(SIGKILL)
        _ = try program?.waitForEnd()
    }

    /// Waits until this host knows a leader with an epoch above `epoch`.
    func waitForLeader(
        _ wanted: WaitLeader.Wanted = .anyone,
        after epoch: UInt64 = 0
    ) throws -> LeaderReply {
        do {
            return try Electd.waitLeader(
                WaitLeader(wanted, afterEpoch: epoch),
                socket: socket,
                timeout: .milliseconds(Program.patience)
            )
        } catch {
            // The last messages of the daemon explain more than a failed connection.
            guard let program, !program.isRunning else { throw error }
            let code = try program.waitForEnd()
            throw Failure("\(name) ended with \(code): \(try program.everything())")
        }
    }

    /// The current status.
    func status() throws -> Status {
        var electd = try Electd(socket: socket)
        // On a busy machine, a daemon with a sanitizer can stall for longer than the client's default.
        electd.timeout = .milliseconds(Program.patience)
        return try electd.status()
    }

    /// The current fields of the lease page, even if no daemon runs.
    func pageFields() throws -> LeaseFields {
        guard let fields = try LeasePageReader(path: page).read() else {
            throw Failure("\(page) is always incomplete")
        }
        return fields
    }
}

/// A process of one of the built programs, which is killed at the end of the test.
///
/// A test reads its standard error as it arrives, so it waits for a message and not for a time. The
/// end of the process closes its standard input, which no other process has.
final class Program {
    let pid: pid_t
    private let command: String
    private let input: Pipe
    private let output: Pipe
    private let errors: Pipe
    private var heard: [UInt8] = []
    private var status: Int32?

    /// The longest wait for anything, in milliseconds. The machine may be busy.
    static let patience: Int32 = 60_000

    /// The directory of the programs that were built with these tests.
    static let directory: String = {
        let here = parent(SymbolicLink.resolve("/proc/self/exe"))
        if unsafe access("\(here)/electd", X_OK) == 0 { return here }
        // The tests may run inside a helper process of the package manager.
        return parent(CommandLine.arguments.first { $0.hasSuffix(".xctest") } ?? "")
    }()

    private static func parent(_ path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])
    }

    /// Starts one of the built programs.
    init(_ name: String, _ arguments: [String], environment: [String] = []) throws {
        let path = "\(Self.directory)/\(name)"
        command = ([name] + arguments).joined(separator: " ")
        input = try Pipe()
        output = try Pipe()
        errors = try Pipe()
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        for (number, pipe) in [input, output, errors].enumerated() {
            unsafe posix_spawn_file_actions_adddup2(&actions, pipe.theirs, Int32(number))
        }
        // `Tests/Search/Sanitizers` sets these.
        let sanitizers = ["ASAN_OPTIONS", "TSAN_OPTIONS"].compactMap { name -> String? in
            guard let options = unsafe getenv(name) else { return nil }
            return unsafe "\(name)=\(String(cString: options))"
        }
        let variables =
            environment + sanitizers
            + ["SWIFT_BACKTRACE=enable=no", "PATH=/usr/bin:/bin:/usr/sbin"]
        var texts = unsafe ([path] + arguments).map { unsafe strdup($0) } + [nil]
        var settings = unsafe variables.map { unsafe strdup($0) } + [nil]
        defer {
            for index in unsafe texts.indices { unsafe free(texts[index]) }
            for index in unsafe settings.indices { unsafe free(settings[index]) }
        }
        var pid: pid_t = 0
        let error = unsafe posix_spawn(&pid, path, &actions, nil, &texts, &settings)
        self.pid = pid
        for pipe in [input, output, errors] { pipe.giveAway() }
        if error != 0 {
            status = 127
            throw Failure("\(path) cannot be started: error \(error)")
        }
    }

    deinit {
        if status == nil {
            kill(pid, SIGKILL)
            waitpid(pid, nil, 0)
        }
        while let more = errors.read(within: 0), !more.isEmpty { heard += more }
        FailureLogs.keep(String(decoding: heard, as: UTF8.self), of: command)
    }

    func send(_ signal: Int32) { kill(pid, signal) }

    /// Waits until standard error has this text. Returns false if the process ends without it.
    func says(_ text: String) throws -> Bool {
        while !String(decoding: heard, as: UTF8.self).contains(text) {
            guard try more(from: errors, into: &heard) else { return false }
        }
        return true
    }

    /// The whole standard error, after the process has ended.
    func everything() throws -> String {
        while try more(from: errors, into: &heard) {}
        return String(decoding: heard, as: UTF8.self)
    }

    /// The whole standard output, after the process has ended.
    func everythingWritten() throws -> String {
        var written: [UInt8] = []
        while try more(from: output, into: &written) {}
        return String(decoding: written, as: UTF8.self)
    }

    private func more(from pipe: Pipe, into bytes: inout [UInt8]) throws -> Bool {
        guard let more = pipe.read(within: Self.patience) else {
            throw Failure(
                "\(pid) is silent for too long, after:\n\(String(decoding: bytes, as: UTF8.self))"
            )
        }
        bytes += more
        return !more.isEmpty
    }

    /// Waits for the end of the process. Returns the exit code, or 128 plus the signal.
    func waitForEnd() throws -> Int32 {
        if let status { return status }
        guard input.read(within: Self.patience) == [] else {
            throw Failure("\(pid) does not end, after: \(String(decoding: heard, as: UTF8.self))")
        }
        var word: Int32 = 0
        unsafe waitpid(pid, &word, 0)
        let ended = word & 0x7F == 0 ? (word >> 8) & 0xFF : 128 + (word & 0x7F)
        status = ended
        return ended
    }

    /// Whether the process still runs.
    var isRunning: Bool { status == nil && input.read(within: 0) == nil }
}

/// A test that cannot go on.
struct Failure: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}

/// Two connected sockets: one for the test, and one for a program.
final class Pipe {
    private let ours: Int32
    private(set) var theirs: Int32

    init() throws {
        var ends: [Int32] = [-1, -1]
        // Close on exec, so that no other program inherits them.
        let kind = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, kind, 0, &ends) == 0 else {
            throw Failure("no pipe: error \(errno)")
        }
        ours = ends[0]
        theirs = ends[1]
    }

    deinit {
        giveAway()
        close(ours)
    }

    /// Closes the program's end in this process, so that the end of the program
    /// closes the connection.
    func giveAway() {
        if theirs >= 0 { close(theirs) }
        theirs = -1
    }

    /// The bytes that have arrived; empty at the end, and nil if none arrives in time.
    func read(within milliseconds: Int32) -> [UInt8]? {
        var watched = pollfd(fd: ours, events: Int16(POLLIN), revents: 0)
        guard unsafe poll(&watched, 1, milliseconds) == 1 else { return nil }
        var chunk = [UInt8](repeating: 0, count: 4096)
        let count = unsafe chunk.withUnsafeMutableBytes { buffer in
            unsafe recv(ours, buffer.baseAddress, buffer.count, 0)
        }
        return Array(chunk.prefix(max(0, count)))
    }
}
