// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// This program in a child process, which sends `WorkerMessage`s through a pipe. Workers let a command
/// use all cores, and let it continue when a run traps.
final class Worker {
    private static let readLength = 64 * 1024

    private let processID: pid_t
    private let pipe: Int32
    /// The beginning of a message whose end has not arrived yet.
    private var unreadBytes: [UInt8] = []
    private var isRunning = true

    /// Returns nil if the system refuses to start the process.
    init?(arguments: some Sequence<String>, showsErrors: Bool = true) {
        var launch = Launch(["/proc/self/exe"] + arguments)
        if !showsErrors { launch.streams.errors = nil }
        guard let started = try? launch.startWithPipe() else { return nil }
        processID = started.process
        pipe = started.output
    }

    /// Hands over each message as it arrives, and returns when all workers have exited.
    static func receiveAll(from workers: [Worker], _ handle: (WorkerMessage) -> Void) {
        var running = workers
        while !running.isEmpty {
            var requests = running.map { pollfd(fd: $0.pipe, events: Int16(POLLIN), revents: 0) }
            let noTimeout: Int32 = -1
            let readyCount = unsafe poll(&requests, nfds_t(requests.count), noTimeout)
            if readyCount < 0, errno != EINTR { break }
            for (worker, request) in zip(running, requests) where request.revents != 0 {
                worker.receive(handle)
            }
            running.removeAll { !$0.isRunning }
        }
        for worker in workers { worker.waitForExit() }
    }

    /// Reads once from the pipe, and hands over the messages that are now complete.
    private func receive(_ handle: (WorkerMessage) -> Void) {
        var buffer = [UInt8](repeating: 0, count: Self.readLength)
        let count = unsafe read(pipe, &buffer, buffer.count)
        guard count > 0 else {
            let wasInterrupted = count < 0 && errno == EINTR
            if !wasInterrupted { isRunning = false }
            return
        }
        var bytes = (unreadBytes + buffer[..<count])[...]
        while let message = WorkerMessage(takingFrom: &bytes) { handle(message) }
        unreadBytes = Array(bytes)
    }

    private func waitForExit() {
        close(pipe)
        while waitpid(processID, nil, 0) < 0, errno == EINTR {}
    }
}
