// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@Suite("the texts of reasons") struct ReasonTextTests {
    @Test("the text of a job's reason has its cause, and then each of its notes")
    func jobReason() {
        var reason = JobReason(.missingPrograms(["a", "b"]))
        #expect(reason.text == "missing program: a b")
        reason.abortedHandover = "c"
        reason.sharedUnit = JobReason.SharedUnit(name: "d", chains: "e")
        let notes = "a hand-over was aborted: c; d belongs to two clusters: e"
        #expect(reason.text == "missing program: a b; \(notes)")
        reason.cause = .other("")
        #expect(reason.text == notes)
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
