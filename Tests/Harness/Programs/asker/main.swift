// SPDX-License-Identifier: Apache-2.0

// main.py in Swift.

import ElectClient
import Glibc

/// Runs outside the main actor, like the handlers of a server.
@concurrent func median(of count: Int) async throws -> Duration {
    let wait = CommandLine.arguments.dropFirst().first.flatMap { Int($0) }
    var times: [Duration] = []
    for _ in 0..<count {
        let began = ContinuousClock.now
        let view =
            if let wait { try await Electd.view(wait: .seconds(wait)) } else {
                try await Electd.view()
            }
        precondition(view.leader != nil)
        times.append(.now - began)
    }
    return times.sorted()[count / 2]
}

while let count = readLine().flatMap({ Int($0) }) {
    print(Int(try await median(of: count) / .nanoseconds(1)))
    fflush(nil)
}
