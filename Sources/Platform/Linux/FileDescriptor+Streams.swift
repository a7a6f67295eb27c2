// SPDX-License-Identifier: Apache-2.0

// Pipes, terminals and the standard streams. Unlike a `File`, they have no offsets, and may block.

import CLinux
import Glibc
package import SystemPackage

extension FileDescriptor {
    /// Reads once. The result is empty at the end of the input.
    package func read(upTo limit: Int) throws(SystemError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: limit)
        let count = try checked("read") {
            try unsafe bytes.withUnsafeMutableBytes { try unsafe read(into: $0) }
        }
        bytes.removeSubrange(count...)
        return bytes
    }

    /// Throws `EFBIG` if the input is longer than `limit`.
    package func readToEnd(limit: Int = .max) throws(SystemError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            let chunk = try read(upTo: 4096)
            if chunk.isEmpty { return bytes }
            bytes += chunk
        }
        throw SystemError("read", "", .fileTooLarge)
    }

    /// Sets mode 0600 if this is a regular file. Pipes and terminals stay as they are.
    package func makePrivate() throws(SystemError) {
        let file: Stat = try checked("stat") { try self.stat() }
        if file.type == .regular { try checked(clinux_set_mode(rawValue, 0o600), "chmod") }
    }

    /// Makes a single system call, and returns whether it has written all bytes.
    @discardableResult
    package func writeOnce(_ bytes: [UInt8]) -> Bool {
        unsafe Glibc.write(rawValue, bytes, bytes.count) == bytes.count
    }

    /// Writes all bytes, and waits for room even if another program has made the pipe non-blocking.
    /// Throws `EPIPE` if the reader has exited.
    package func writeBlocking(_ bytes: [UInt8]) throws(SystemError) {
        // Ignore SIGPIPE only during the write, because child processes would inherit that.
        let previous = signal(SIGPIPE, SIG_IGN)
        defer { _ = signal(SIGPIPE, previous) }
        var rest = bytes[...]
        while !rest.isEmpty {
            do throws(SystemError) {
                let count = try checked("write") {
                    try unsafe rest.withUnsafeBytes { try unsafe write($0) }
                }
                rest.removeFirst(count)
            } catch {
                guard error.errno == .wouldBlock else { throw error }
                _ = poll(POLLOUT, timeout: nil)
            }
        }
    }

    /// Whether a read would return at once, with data or with the end of the input.
    package func isReadable(within timeout: TimeSpan = .zero) -> Bool {
        poll(POLLIN, timeout: timeout) != 0
    }

    /// Whether a short write would return at once.
    package var isWritable: Bool { poll(POLLOUT, timeout: .zero) & POLLOUT != 0 }

    /// Whether this is a pipe or a socket whose reader has exited.
    package var isBrokenPipe: Bool { poll(0, timeout: .zero) & (POLLERR | POLLHUP) != 0 }

    private func poll(_ events: Int32, timeout: TimeSpan?) -> Int32 {
        var watched = pollfd(fd: rawValue, events: Int16(events), revents: 0)
        let milliseconds = timeout.map { Int32(clamping: $0.millisecondsUp) } ?? -1
        return unsafe Glibc.poll(&watched, 1, milliseconds) > 0 ? Int32(watched.revents) : 0
    }

    package var isTerminal: Bool { isatty(rawValue) == 1 }

    /// The number of columns; nil unless this is a terminal that knows its size.
    package var terminalWidth: Int? {
        var size = winsize()
        guard unsafe ioctl(rawValue, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else {
            return nil
        }
        return Int(size.ws_col)
    }

    /// Drops what was typed and has not been read. Returns false if this is not a terminal.
    @discardableResult
    package func discardTerminalInput() -> Bool { tcflush(rawValue, TCIFLUSH) == 0 }
}
