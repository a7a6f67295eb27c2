// SPDX-License-Identifier: Apache-2.0

/// One direction between two hosts. A fault may break it while the other direction keeps working.
struct NetworkPath: Equatable, CustomStringConvertible {
    let from: Int
    let to: Int

    var reversed: NetworkPath { NetworkPath(from: to, to: from) }

    var description: String { "\(hostLabel(from))>\(hostLabel(to))" }

    /// Both directions between a host and each of the others.
    static func between(_ host: Int, and others: some Sequence<Int>) -> [NetworkPath] {
        others.flatMap { [NetworkPath(from: host, to: $0), NetworkPath(from: $0, to: host)] }
    }

    /// The position of this path in a table of all paths.
    func index(hostCount: Int) -> Int { from * hostCount + to }
}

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
