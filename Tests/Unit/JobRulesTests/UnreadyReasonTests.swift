// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@Suite("the reasons for not being ready, as text")
struct UnreadyReasonTests {
    @Test("each reason is printed as it was released, and is read back")
    func roundTrip() {
        let texts: [(UnreadyReason, String)] = [
            (
                .failing(.command, shownAs: "Command=pg_isready", report: nil),
                "Command=pg_isready: no result from 'electctl check'"
            ),
            (
                .failing(.program, shownAs: "Program=app", report: nil),
                "Program=app: no such program has reported"
            ),
            (
                .failing(.program, shownAs: "Program=app", report: "cache: cold"),
                "Program=app: cache: cold"
            ),
            (.keptFailing(unit: "a.service"), "a.service kept failing (MoveAfter=)"),
            (.recovering(seconds: 20), "it has just recovered, and must stay well for 20 s"),
            (.shutdown, "this host is shutting down"),
            (.other("electd-switch does not answer: a=b"), "electd-switch does not answer: a=b"),
        ]
        for (reason, text) in texts {
            #expect(reason.text == text)
            #expect(UnreadyReason(text: text) == reason)
        }
    }

    @Test("a report is a shutdown, or keeps its words even if it resembles another reason")
    func reported() {
        #expect(UnreadyReason(reported: "this host is shutting down") == .shutdown)
        for text in ["it has just recovered 2 of 3 disks", "too slow (MoveAfter=)", ""] {
            #expect(UnreadyReason(reported: text).text == text)
        }
    }
}
