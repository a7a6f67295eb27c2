// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Checks `Placement` for every cluster of three hosts: the moves must end, on a host that can run
/// the job if there is one, and with the units that a change of leader has lost.
@main enum Search {
    enum Exception: String, CaseIterable {
        case endless =
            "0.2.0 follows a priority to a host without the job, so the moves may not end"
        case unknownUnits =
            "0.3.0 and older do not name their units, so a host without the service may stay"
        case lostUnit = "0.4.0 and older do not bring a lost unit back"
    }

    static func main() {
        var clusters = 0
        var mostMoves = 0
        var exceptions: [Exception: Int] = [:]
        forEachCluster { start in
            var cluster = start
            clusters += 1
            func fail(_ problem: String, unless exception: Exception, _ applies: Bool) {
                if applies { return exceptions[exception, default: 0] += 1 }
                print("FAILED: \(problem), with the leaders \(cluster.leaders) in \(start)")
                exit(1)
            }
            let oldest = start.hosts.map(\.release).min() ?? .current
            guard cluster.settle() else {
                let hasPriorities = start.priorities[0] != start.priorities[1]
                return fail(
                    "the moves do not end",
                    unless: .endless,
                    oldest == .v020 && hasPriorities
                )
            }
            mostMoves = max(mostMoves, cluster.leaders.count - 1)
            if cluster.missesAbleHost {
                fail("the job stays down", unless: .unknownUnits, oldest < .v040)
            } else if cluster.missesLostUnit {
                fail("a unit stays lost", unless: .lostUnit, oldest < .v050)
            }
        }
        print("placements: \(clusters) clusters, with up to \(mostMoves) moves; the exceptions:")
        for exception in Exception.allCases {
            print("  \(exceptions[exception] ?? 0): \(exception.rawValue)")
        }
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
