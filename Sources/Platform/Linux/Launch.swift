// SPDX-License-Identifier: Apache-2.0

import CLinux
package import SystemPackage

/// Starts a program, found in `$PATH` as in a shell. A program that cannot be run ends with 127 or
/// 126.
package struct Launch {
    package enum Group {
        /// The process group of this process.
        case same
        case new
        case joined(Int32)
        /// A session of its own, in the root directory, and with the default action for SIGPIPE.
        case detached
    }

    /// Descriptors of this process for the standard streams; nil is /dev/null.
    package var streams: (input: Int32?, output: Int32?, errors: Int32?) = (0, 1, 2)
    package var group = Group.same
    /// The user from /etc/passwd that runs the program. If it is set, the calling process must have
    /// a single thread.
    package var user: String?
    /// The program gets this signal when the thread that started it ends.
    package var signalAtParentEnd: Int32?
    package var keepsBlockedSignals = false
    /// Changes of the inherited environment, which are made in this order. Nil removes a variable.
    package var variables: [(name: String, value: String?)] = []
    private let arguments: [[CChar]]

    /// - Parameter arguments: each ends with a NUL. They need not be UTF-8.
    package init(bytes arguments: [[CChar]]) { self.arguments = arguments }

    package init(_ arguments: [String]) {
        self.init(bytes: arguments.map { Array($0.utf8CString) })
    }

    /// Returns the process ID.
    package func start() throws(SystemError) -> Int32 {
        let null = Int32(CLINUX_NULL_STREAM)
        let number: Int32 =
            switch group {
            case .same: Int32(CLINUX_SAME_GROUP)
            case .new: 0
            case .joined(let group): group
            case .detached: Int32(CLINUX_DETACHED)
            }
        let launch = clinux_launch_settings(
            input: streams.input ?? null,
            output: streams.output ?? null,
            errors: streams.errors ?? null,
            group: number,
            signal_at_parent_end: signalAtParentEnd ?? 0,
            keeps_blocked_signals: keepsBlockedSignals ? 1 : 0
        )
        let words = Array(arguments.joined())
        let assignments: [String] = variables.map { name, value in
            value.map { "\(name)=\($0)" } ?? name
        }
        let changes: [CChar] = assignments.flatMap(\.utf8CString) + [0]
        let count = Int32(arguments.count)
        let process = unsafe clinux_launch(words, count, changes, user ?? "", launch)
        return try checked(process, "fork")
    }

    /// Starts the program with a pipe as its standard output. The caller must close `output`.
    package func startWithPipe() throws(SystemError) -> (process: Int32, output: Int32) {
        let pipe = try Self.pipe()
        defer { try? pipe.write.close() }
        var launch = self
        launch.streams.output = pipe.write.rawValue
        do { return (try launch.start(), pipe.read.rawValue) } catch {
            try? pipe.read.close()
            throw error
        }
    }

    /// Runs the program to its end, and returns its standard output; nil if it has failed.
    package func captureOutput() -> [UInt8]? {
        guard let (child, output) = try? startWithPipe() else { return nil }
        let pipe = FileDescriptor(rawValue: output)
        defer { try? pipe.close() }
        let bytes = try? pipe.readToEnd()
        return (Children.wait(for: child) ?? 0) == 0 ? bytes : nil
    }

    /// Creates a pipe that programs do not inherit. The caller must close both ends.
    package static func pipe(_ options: FileDescriptor.PipeOptions = []) throws(SystemError) -> (
        read: FileDescriptor, write: FileDescriptor
    ) {
        let ends = try checked("pipe") {
            try FileDescriptor.pipe(options: [options, .closeOnExec])
        }
        return (ends.readEnd, ends.writeEnd)
    }

    /// Opens a pipe of another process for writing without blocking. The caller must close it.
    package static func openPipe(_ number: Int32, of process: Int32) throws(SystemError) -> Int32 {
        let path = "/proc/\(process)/fd/\(number)"
        return try checked(unsafe clinux_open_pipe(path), "open", path)
    }

    package static func hasUser(_ name: String) -> Bool { userID(named: name) != nil }

    /// Returns nil if /etc/passwd has no such user.
    package static func userID(named name: String) -> UInt32? {
        UInt32(exactly: unsafe clinux_local_user(name))
    }
}
