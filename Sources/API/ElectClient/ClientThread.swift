// SPDX-License-Identifier: Apache-2.0

import Linux

/// Client threads get Linux's usual stack size, because they also run the application's callbacks.
private let stackBytes = 8 << 20

/// Starts a thread for calls that block, which must stay off the threads of Swift concurrency.
func startClientThread(
    for socket: String,
    _ body: @escaping @Sendable () -> Void
) throws(ClientError) {
    do { try startThread(stackBytes: stackBytes, body) } catch {
        throw .unreachable(socket: socket, error.errno)
    }
}

/// Makes a blocking call asynchronous. Cancelling the task interrupts the call, so that it closes
/// its connection and ends its thread.
func onClientThread<Value: Sendable>(
    for socket: String,
    _ call: @escaping @Sendable () throws -> Value
) async throws -> Value {
    try Task.checkCancellation()
    let wakeup = try Wakeup(socket: socket)
    let result: Result<Value, any Error> = await withTaskCancellationHandler {
        await withCheckedContinuation { caller in
            do {
                try startClientThread(for: socket) {
                    caller.resume(returning: wakeup.interrupting { Result { try call() } })
                }
            } catch {
                caller.resume(returning: .failure(error))
            }
        }
    } onCancel: {
        wakeup.cancel()
    }
    if case .failure = result { try Task.checkCancellation() }
    return try result.get()
}

/// Runs code of the application, which may block, without delaying the thread that keeps the
/// deadlines. If no thread can be started, a possible delay is better than a lost call.
func callInBackground(_ body: @escaping @Sendable () -> Void) {
    do { try startThread(stackBytes: stackBytes, body) } catch { body() }
}
