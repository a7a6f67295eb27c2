// SPDX-License-Identifier: Apache-2.0

/// The paths that are cut at present. Cuts may overlap, so each path has a count of them.
struct PathCuts {
    private let hostCount: Int
    private var counts: [Int]

    init(hostCount: Int) {
        self.hostCount = hostCount
        counts = Array(repeating: 0, count: hostCount * hostCount)
    }

    func contains(_ path: NetworkPath) -> Bool { counts[path.index(hostCount: hostCount)] > 0 }

    mutating func add(_ path: NetworkPath) { counts[path.index(hostCount: hostCount)] += 1 }

    mutating func remove(_ path: NetworkPath) { counts[path.index(hostCount: hostCount)] -= 1 }

    /// Cuts or heals a path, however many cuts it had.
    mutating func set(_ path: NetworkPath, isCut: Bool) {
        counts[path.index(hostCount: hostCount)] = isCut ? 1 : 0
    }

    mutating func removeAll() { self = PathCuts(hostCount: hostCount) }
}
