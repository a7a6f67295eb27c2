// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// The process is killed when this object is released.
final class Child {
    let pid: pid_t
    private var status: Int32?

    /// Appends standard output and standard error to the file `output`.
    init(_ path: String, _ arguments: [String], output: String = "/dev/null") throws {
        guard unsafe access(path, X_OK) == 0 else { throw BenchFailure("cannot run \(path)") }
        let file = unsafe open(output, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        defer { close(file) }
        var launch = Launch([path] + arguments)
        launch.streams = (nil, file, file)
        pid = try launch.start()
    }

    deinit {
        guard status == nil else { return }
        kill(pid, SIGKILL)
        waitpid(pid, nil, 0)
    }

    func send(_ signal: Int32) {
        if status == nil { kill(pid, signal) }
    }

    /// Returns the exit status, or 128 plus the signal.
    @discardableResult
    func end() -> Int32 {
        if let status { return status }
        var word: Int32 = 0
        while unsafe waitpid(pid, &word, 0) < 0, errno == EINTR {}
        return keep(word)
    }

    @discardableResult
    func end(within seconds: Int) throws -> Int32 {
        try waitFor("the end of process \(pid)", within: seconds) {
            if let status { return status }
            var word: Int32 = 0
            return unsafe waitpid(pid, &word, WNOHANG) == pid ? keep(word) : nil
        }
    }

    private func keep(_ word: Int32) -> Int32 {
        let ended = word & 0x7F == 0 ? (word >> 8) & 0xFF : 128 + (word & 0x7F)
        status = ended
        return ended
    }
}

/// Sleeps between two calls, because watching must not take the processor from the daemons.
@discardableResult
func waitFor<Seen>(
    _ what: @autoclosure () -> String,
    within seconds: Int,
    _ look: () throws -> Seen?
) throws -> Seen {
    let end = Instant.now() + .seconds(seconds)
    while true {
        if let seen = try look() { return seen }
        guard Instant.now() < end else {
            throw BenchFailure("\(what()) did not come within \(seconds) s")
        }
        sleep(for: .microseconds(50))
    }
}
