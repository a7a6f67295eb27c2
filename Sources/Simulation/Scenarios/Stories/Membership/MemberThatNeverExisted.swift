// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// While one of three hosts is down, an operator adds a fourth and mistypes its address. In some systems
// the new member votes at once. The quorum is then three of four, but only two hosts are up, so not even
// the removal of the fourth can be decided. In electd, a host becomes a member only when it joins.

extension Scenario {
    static let memberThatNeverExisted = Scenario(
        "member-that-never-existed",
        "A host is added that does not exist; as a voter it would cost the quorum, so it is not made one.",
        source: "etcd issues 3505 (2015) and 6420 (2016)"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        stage.run("crash n3", "advance 500ms")
        let missingHost = NodeID(storyName: "n4")
        let quorum = Quorum(of: stage.hosts.map(\.member.id) + [missingHost])
        stage.conclude(
            "if n4 were a voter, \(quorum.needed) of \(quorum.voters.count) would be needed, and 2 live: "
                + "nothing could be decided",
            !quorum.isMet { $0.name == "n1" || $0.name == "n2" }
        )
        stage.run(
            "# n1 is asked to add n4, a host that does not exist",
            "ask n1 add n4",
            "advance 50ms"
        )
        stage.conclude(
            "n4 may join, and is not a member yet",
            stage.results(on: "n1") == [.done(slot: 2)]
        )
        stage.run(
            "# n1 is asked to make n4 a voter, by force",
            "ask n1 set n4 role=voter --force",
            "advance 50ms"
        )
        stage.conclude(
            "n1 refuses, and says why",
            stage.results(on: "n1").last
                == .refused("there is no member n4; the members are n1, n2, n3")
        )
        stage.conclude(
            "the quorum is still two of three, and n1 still leads",
            stage["n1"].record.decided?.quorum.voters.count == 3 && stage.leader == "n1"
        )
        stage.run("# n3 returns: the cluster is complete again", "start n3")
        stage.conclude("n1 is followed by all", soon: stage.commonLeader == "n1")
        return [stage.finishAct()]
    }
}
