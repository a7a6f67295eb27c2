// SPDX-License-Identifier: Apache-2.0

import Linux

extension Electd {
    /// Runs `work` whenever this host leads, and cancels it before another host can take over.
    ///
    /// ```swift
    /// try await Electd.lead(program: "app") { epoch in
    ///     while true { try await sendNextInvoice(epoch: epoch) }
    /// }
    /// ```
    ///
    /// The call waits for electd to start, and the work continues through a short restart of
    /// electd. A hand-over waits until the work has ended, so the work must await every task or
    /// thread that it starts. Of the callers with the same `program` on a host, only one runs its work.
    ///
    /// - Important: If the work is still running just before the leadership ends, the process exits
    ///   with status 75, because the work could otherwise run on two hosts. If this host keeps the
    ///   leadership after all, the work has 30 s to stop, unless you have cancelled the call.
    ///
    /// - Parameters:
    ///   - program: the name of this program on all hosts. Another host takes over if the work
    ///     keeps failing, or the process stays away.
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - onOverrun: replaces the exit. It is called on a thread of its own, at most once for each
    ///     run of the work, and the call keeps its hold until the work has ended.
    ///   - log: gets the messages that otherwise go to standard error, in order and on a thread
    ///     of its own.
    ///   - work: gets the epoch, which is its fencing token. Once it is cancelled, it should return
    ///     or throw an error that reports the cancellation; any other error counts as a failure.
    /// - Returns: the result of work that has returned without being cancelled.
    /// - Throws: the error of the work, `CancellationError` if the calling task was cancelled, or a
    ///   ``ClientError`` that waiting cannot cure, such as missing permission. The work has ended in
    ///   each case.
    public static func lead<Success: Sendable>(
        program: String,
        socket: String? = nil,
        onOverrun: (@Sendable (_ epoch: UInt64) -> Void)? = nil,
        log: (@Sendable (_ message: String) -> Void)? = nil,
        work: @escaping @Sendable (_ epoch: UInt64) async throws -> Success
    ) async throws -> Success {
        try Task.checkCancellation()
        let options = LeadOptions(
            program: program,
            socket: socket ?? Electd.socket,
            onOverrun: onOverrun,
            log: ClientLog(log)
        )
        let wakeup = try Wakeup(socket: options.socket)
        let runs = AsyncStream.makeStream(of: WorkRun<Success>.self)
        defer { runs.continuation.finish() }
        // Start the work from this task, so that it inherits the caller's priority and task-local
        // values. A task that the supervisor's thread created would lack them.
        Task { for await run in runs.stream { run.start(work) } }

        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { caller in
                do throws(ClientError) {
                    try startClientThread(for: options.socket) {
                        let result = Result {
                            var supervisor = LeadSupervisor(options, wakeup, runs.continuation)
                            return try supervisor.supervise()
                        }
                        // The supervisor has closed its connections by now.
                        options.log.flush()
                        caller.resume(with: result)
                    }
                } catch {
                    caller.resume(throwing: error)
                }
            }
        } onCancel: {
            wakeup.cancel()
        }
    }
}
