// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// This program in another process, so that a trap ends only a part of the work.
struct Worker {
    private let process: pid_t
    private let output: Int32

    /// Returns nil if the system refuses. `isQuiet` drops standard error.
    init?(_ arguments: [String], isQuiet: Bool = false) {
        var launch = Launch(["/proc/self/exe"] + arguments.dropFirst())
        if isQuiet { launch.streams.errors = nil }
        guard let started = try? launch.startWithPipe() else { return nil }
        (process, output) = started
    }

    func finish() -> [String] {
        var lines: [String] = []
        Worker.collect([self]) { lines.append($1) }
        return lines
    }

    /// Passes on each line with the index of its worker, until all workers have exited.
    static func collect(_ workers: [Worker?], take: (Int, String) -> Void) {
        var rest = Array(repeating: [UInt8](), count: workers.count)
        var part = [UInt8](repeating: 0, count: 65_536)
        // poll(2) ignores negative descriptors.
        var places = workers.map { pollfd(fd: $0?.output ?? -1, events: Int16(POLLIN), revents: 0) }
        while places.contains(where: { $0.fd >= 0 }) {
            guard unsafe poll(&places, nfds_t(places.count), -1) >= 0 || errno == EINTR else {
                break
            }
            for index in places.indices where places[index].fd >= 0 && places[index].revents != 0 {
                let count = unsafe read(places[index].fd, &part, part.count)
                if count < 0, errno == EINTR { continue }
                if count <= 0 { places[index].fd = -1 }
                rest[index] += part[..<max(count, 0)]
                var lines = rest[index].split(
                    separator: UInt8(ascii: "\n"),
                    omittingEmptySubsequences: false
                )
                rest[index] = Array(lines.removeLast())
                for line in lines { take(index, String(decoding: line, as: UTF8.self)) }
            }
        }
        for worker in workers.compactMap({ $0 }) {
            close(worker.output)
            var status: Int32 = 0
            while unsafe waitpid(worker.process, &status, 0) < 0, errno == EINTR {}
        }
    }
}
