// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@Suite("the reasons for not being ready, as text")
struct UnreadyReasonTests {
    @Test("each reason is printed as it was released, and is read back")
    func roundTrip() {
        let command = ReadySettings.Condition(kind: .command, value: "pg_isready")
        let program = ReadySettings.Condition(kind: .program, value: "app")
        let texts: [(UnreadyReason, String)] = [
            (.failing(command, report: nil), "Command=pg_isready: no result from 'electctl check'"),
            (.failing(program, report: nil), "Program=app: no such program has reported"),
            (.failing(program, report: "cache: cold"), "Program=app: cache: cold"),
            (.keptFailing(unit: "a.service"), "a.service kept failing (MoveAfter=)"),
            (.recovering(seconds: 20), "it has just recovered, and must stay well for 20 s"),
        ]
        for (reason, text) in texts {
            #expect(reason.text == text)
            #expect(UnreadyReason(text: text) == reason)
        }
        #expect(UnreadyReason(text: "electd-switch does not answer: a=b") == nil)
    }
}
