// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@Suite("the reasons for not being ready, as text")
struct UnreadyReasonTests {
    @Test("each reason has a sentence for people, and a code for programs")
    func textsAndCodes() {
        let rows: [(UnreadyReason, code: String, text: String)] = [
            (
                .failing(.command, shownAs: "Command=pg_isready", report: nil), "no-result",
                "Command=pg_isready: no result from 'electctl check'"
            ),
            (.failing(.command, shownAs: "Command=a", report: "b"), "command", "Command=a: b"),
            (.failing(.unit, shownAs: "Unit=a", report: "failed"), "unit", "Unit=a: failed"),
            (.failing(.link, shownAs: "Link=eth1", report: "down"), "link", "Link=eth1: down"),
            (
                .failing(.program, shownAs: "Program=app", report: nil), "program",
                "Program=app: no such program has reported"
            ),
            (
                .failing(.program, shownAs: "Program=app", report: "cache: cold"), "program",
                "Program=app: cache: cold"
            ),
            (.keptFailing(report: "a kept failing"), "kept-failing", "a kept failing"),
            (
                .recovering(seconds: 20), "recovering",
                "it has just recovered, and must stay well for 20 s"
            ),
            (.shutdown, "shutdown", "this host is shutting down"),
            (.other("Unit=a: only a text"), "other", "Unit=a: only a text"),
        ]
        for (reason, code, text) in rows {
            #expect(reason.code.rawValue == code && reason.text == text)
        }
        #expect(Set(rows.map(\.0.code)) == Set(UnreadyReason.Code.allCases))
    }

    @Test("a report is a shutdown, or keeps its words even if it resembles another reason")
    func reported() {
        #expect(UnreadyReason(reported: "this host is shutting down") == .shutdown)
        for text in ["it has just recovered 2 of 3 disks", "too slow (MoveAfter=)", ""] {
            #expect(UnreadyReason(reported: text).text == text)
        }
    }
}
