// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Checks `Placement` for every cluster of three hosts: the moves must end, on a host that can run
/// the job if there is one, and with the units that a change of leader has lost.
@main enum Search {
    static func main() {
        var clusters = 0
        var mostMoves = 0
        forEachCluster { start in
            var cluster = start
            clusters += 1
            func fail(_ problem: String) -> Never {
                print("FAILED: \(problem), with the leaders \(cluster.leaders) in \(start)")
                exit(1)
            }
            guard cluster.settle() else { fail("the moves do not end") }
            mostMoves = max(mostMoves, cluster.leaders.count - 1)
            if cluster.missesAbleHost { fail("the job stays down") }
            if cluster.missesLostUnit { fail("a unit stays lost") }
        }
        print("placements: \(clusters) clusters, with up to \(mostMoves) moves")
    }

    private static func forEachCluster(_ check: (Cluster) -> Void) {
        let pairs = Host.all.flatMap { second in Host.all.map { [second, $0] } }
        for first in Host.all {
            for others in pairs {
                // The two other hosts are interchangeable, so one order of their priorities is enough.
                for priorities in [[1, 1, 1], [3, 2, 1], [2, 3, 1], [1, 3, 2]] {
                    for former in [nil, 1, 2] {
                        check(
                            Cluster(
                                hosts: [first] + others,
                                priorities: priorities,
                                formerLeader: former
                            )
                        )
                    }
                }
            }
        }
    }
}
