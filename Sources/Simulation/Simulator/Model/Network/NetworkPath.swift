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
