// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// On 2 November 2020 one of three etcd hosts at Cloudflare could not reach the leader. It started one
// election after another, and the cluster's failure disrupted service for hours. In electd, such a host
// first asks the voters whether they would support it (R19, canvass), and a voter that has granted a
// lease to the leader says no (R8, stickiness).

extension Scenario {
    static let partialSwitchFailure = Scenario(
        "cloudflare-2020",
        "A switch fails partly: one host cannot hear the leader, and does not replace it.",
        source: "T. Lianza, C. Snook, A Byzantine failure in the real world, Cloudflare, 2020"
    ) {
        let stage = Stage("cluster n1 n2 n3", "show canvass")
        let promised = stage["n2"].record.promised
        stage.run("# the switch fails between n1 and n3", "partition n1 | n3", "advance 1500ms")
        stage.conclude(
            "n1 led all the time, in epoch 1",
            stage.leader == "n1" && !stage.hasCeasedToLead("n1") && stage["n1"].epoch == 1
        )
        stage.conclude("n2 follows it", stage.standing("n2") == .follower)
        stage.conclude("n3, which hears no leader, says unsure", stage.standing("n3") == .unsure)
        stage.conclude(
            "n3 took no ballot, and n2 was never asked to promise one",
            stage["n3"].record.promised == promised && stage["n2"].record.promised == promised
        )
        stage.run("# the switch works again", "heal")
        stage.conclude("n3 follows n1, still in epoch 1", soon: stage.commonLeader == "n1")
        return [stage.finishAct()]
    }
}
