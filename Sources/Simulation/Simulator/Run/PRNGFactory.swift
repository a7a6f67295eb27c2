// SPDX-License-Identifier: Apache-2.0

/// Hands out a fresh PRNG to each of several users, such as the network paths or the disks. What happens
/// to one user then does not depend on how many numbers the others have drawn.
struct PRNGFactory {
    private let seed: UInt64
    private let stream: PRNG.Stream
    /// For each user, how many generators it has been given.
    private var occasions: [Int]

    init(seed: UInt64, stream: PRNG.Stream, users: Int) {
        self.seed = seed
        self.stream = stream
        occasions = Array(repeating: 0, count: users)
    }

    mutating func next(for user: Int) -> PRNG {
        occasions[user] += 1
        return PRNG(seed: seed, stream: stream, user: user, occasion: occasions[user])
    }
}
