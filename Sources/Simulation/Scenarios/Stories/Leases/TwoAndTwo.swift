// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A majority of four voters is three, so four voters survive only one failure, just as three do. While
// neither side has a majority, the hosts keep asking each other for support (R19, canvass). They take no
// ballot, and therefore write nothing to disk.

extension Scenario {
    static let twoAndTwo = Scenario(
        "two-and-two",
        "Four voters are split two and two: there is no leader, and every host says so.",
        source: "L. Lamport, The Part-Time Parliament, 1998, section 2.1"
    ) {
        let stage = Stage("cluster n1 n2 n3 n4", "show canvass")
        let promised = stage.hosts.map(\.record.promised)
        stage.run("# the cut: n1 n2 | n3 n4", "partition n1 n2 | n3 n4", "advance 2s")
        stage.conclude("no host leads, and every host says unsure", stage.areAllUnsure)
        stage.conclude(
            "no host took a ballot, because none could win",
            stage.hosts.map(\.record.promised) == promised
        )
        stage.run("# the cut heals", "heal")
        stage.conclude(
            "one of them leads and the others follow it",
            soon: stage.commonLeader != nil
        )
        return [stage.finishAct()]
    }
}
