// SPDX-License-Identifier: Apache-2.0

import Control
import Testing

@Suite("the events of a member in the history")
struct MemberEventTests {
    @Test(
        "each event is printed as it was released, and is read back",
        arguments: [
            (MemberEvent.up, "db3 up"), (.down, "db3 down"), (.stopped, "db3 stopped"),
            (.drained, "db3 drained"), (.undrained, "db3 undrained"), (.removed, "db3 removed"),
            (.forgotten, "db3 forgotten"), (.joined(as: .witness), "db3 joined as witness"),
            (.changedRole(from: .observer, to: .voter), "db3 observer to voter"),
        ]
    )
    func roundTrip(event: MemberEvent, text: String) throws {
        #expect(event.text(of: "db3") == text)
        #expect(try #require(MemberEvent.parse(text)) == ("db3", event))
    }

    @Test(
        "other changes are not taken for one event",
        arguments: ["db3 up, db1 up", "nothing", ""]
    )
    func others(text: String) {
        #expect(MemberEvent.parse(text) == nil)
    }
}
