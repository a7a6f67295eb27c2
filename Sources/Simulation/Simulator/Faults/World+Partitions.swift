// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// Cuts one direction, one link, one host, or divides the cluster.
    mutating func cut() {
        let all = Array(hosts.indices)
        var pairs: [Int] = []
        func add(_ from: Int, _ to: Int) { if from != to { pairs.append(from * 256 + to) } }
        let one = victim()
        let other = faultDice.below(all.count)
        switch faultDice.below(6) {
        case 0: add(one, other)
        case 1:
            add(one, other)
            add(other, one)
        case 2: for host in all { add(one, host) }
        case 3: for host in all { add(host, one) }
        case 4:
            for host in all {
                add(one, host)
                add(host, one)
            }
        default:
            let side = all.map { _ in faultDice.one(in: 2) }
            for a in all {
                for b in all where side[a] != side[b] { add(a, b) }
            }
        }
        guard !pairs.isEmpty else { return }
        cut(pairs, for: faultDice.pickLog(plan.lease / 10...plan.lease * 8))
    }

    mutating func cut(_ pairs: [Int], for time: Int64) {
        guard injectsFaults else { return }
        for pair in pairs { cuts[pair / 256][pair % 256] += 1 }
        trace.record(
            now,
            -1,
            .cut,
            UInt64(pairs.count),
            "CUT " + pairs.map { "n\($0 / 256 + 1)>n\($0 % 256 + 1)" }.joined(separator: " ")
        )
        mendings.append(pairs)
        queue.plan(.mend(mendings.count - 1), at: now + time)
    }

    mutating func mend(_ pairs: [Int]) {
        guard injectsFaults else { return }
        for pair in pairs { cuts[pair / 256][pair % 256] -= 1 }
        trace.record(
            now,
            -1,
            .mend,
            UInt64(pairs.count),
            "MENDED " + pairs.map { "n\($0 / 256 + 1)>n\($0 % 256 + 1)" }.joined(separator: " ")
        )
    }

    mutating func mendAllPaths() {
        for from in cuts.indices {
            for to in cuts.indices { cuts[from][to] = 0 }
        }
    }
}
