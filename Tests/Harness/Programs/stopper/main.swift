// SPDX-License-Identifier: Apache-2.0

// Answers a request to stop with each kind of error, and prints whether `lead` takes that for a
// failure.

import ElectClient
import Foundation

enum DatabaseError: Error {
    case cancelled
    case broken
    case transaction(body: any Error, rollback: (any Error)?)
}

let errors: KeyValuePairs<String, any Error> = [
    "request": URLError(.cancelled),
    "named": DatabaseError.cancelled,
    "wrapped": DatabaseError.transaction(body: CancellationError(), rollback: nil),
    "failed_clean_up": DatabaseError.transaction(
        body: CancellationError(),
        rollback: DatabaseError.broken
    ),
    "timeout": URLError(.timedOut),
]

for (name, error) in errors {
    let starts = AsyncStream.makeStream(of: Void.self)
    let call = Task.detached {
        try await Electd.lead(program: "app") { _ in
            starts.continuation.finish()
            try? await Task.sleep(for: .seconds(3600))
            throw error
        }
    }
    for await _ in starts.stream {}
    call.cancel()
    do { try await call.value } catch {
        print(error is CancellationError ? "obeys" : "fails", name)
    }
}
