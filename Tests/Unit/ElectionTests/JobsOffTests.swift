// SPDX-License-Identifier: Apache-2.0

import LongTests
import Testing

@testable import Election
@testable import Scenarios

/// A host that was told nothing about its units sends the messages of an older release.
@Suite("jobs=off beside an older release") struct JobsOffTests {
    private let stage = Stage()
    private let refusal =
        "an older release cannot lead with jobs=off; upgrade n1 first"

    init() {
        stage.run("cluster n1 n2 n3", "units n2 n3", "advance 1s")
    }

    @Test("the refusal names the older host, whether it leads or not", arguments: ["n1", "n2"])
    func refused(leader: String) {
        stage.run("ask n1 transfer \(leader)", "advance 1s", "ask n3 set jobs=off", "advance 1s")
        #expect(stage.tells("n3 refused: \(refusal)") && stage.newest?.settings.runsJobs == true)
        stage.run("ask n3 set jobs=on max-voters=5", "advance 1s")
        #expect(stage.newest?.settings.maxVoters == 5)
    }

    @Test(
        "no hand-over names the older host while the job is off",
        .long,
        arguments: [
            "ask n2 transfer", "ask n2 drain n2", "unready n2", "stop n2",
        ]
    )
    func neverNamed(command: String) {
        stage.run("ask n1 drain n1", "advance 1s", "ask n3 set jobs=off", "advance 1s")
        stage.run("ask n3 undrain n1", "advance 1s", "ask n3 transfer n1", "advance 1s")
        #expect(stage.tells(refusal) && stage.leader == "n2")
        stage.run(command, "advance 200ms")
        #expect(stage.leader == "n3" && stage.newest?.settings.runsJobs == false)
    }
}
