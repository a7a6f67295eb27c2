// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@Suite("reasons that travel as text") struct ReasonTextTests {
    /// COMPAT(0.9.3): that release parses these texts, so they must not change yet.
    private static let causes: [(JobReason.Cause, String)] = [
        (.cannotEnd, "it cannot be ended"), (.notListening, "not-listening"), (.frozen, "frozen"),
        (.masked, "masked"), (.skipped, "skipped"), (.oneOffRun, "a one-off run"),
        (.missingPrograms(["a", "b"]), "missing program: a b"),
        (.failingPrograms(["a"]), "failing program: a"),
        (.crashedPrograms(["a"]), "crashed program: a"),
        (.missingVirtualIP, "missing virtual IP"), (.missingService, "missing service"),
        (.other("restarting: signal"), "restarting: signal"), (.other(""), ""),
    ]

    @Test("the reason of a job is read back with each of its notes", arguments: causes)
    func jobReason(cause: JobReason.Cause, text: String) {
        #expect(JobReason(cause).text == text)
        for aborted in [nil, "a.mount is busy; try again"] {
            for shared in [nil, JobReason.SharedUnit(name: "b.service", chains: "x > b; y > b")] {
                var reason = JobReason(cause)
                reason.abortedHandover = aborted
                reason.sharedUnit = shared
                #expect(JobReason(text: reason.text) == reason)
            }
        }
    }

    @Test("a text that is cut anywhere, or is unknown, is printed as it came")
    func anyText() {
        let whole =
            "missing program: a  b; a hand-over was aborted: c; d belongs to two clusters: e"
        for length in 0...whole.count {
            for text in [whole.prefix(length), whole.suffix(length)].map(String.init) {
                #expect(JobReason(text: text).text == text)
            }
        }
    }

    @Test(
        "the reason of a move is read back",
        arguments: [
            (MoveReason.priority, "priority"), (.noJob, "no job"), (.lostUnit, "lost unit"),
            (.unready(""), "unready"), (.unready("a: b"), "unready: a: b"),
            (.shutdown, "unready: this host is shutting down"),
            (.steppedDown("why"), "abdicated: why"), (.other("new: why"), "new: why"),
        ]
    )
    func moveReason(reason: MoveReason, text: String) {
        #expect(reason.text == text)
        #expect(MoveReason(text: text) == reason)
    }
}
