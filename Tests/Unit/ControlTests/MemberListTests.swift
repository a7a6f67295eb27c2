// SPDX-License-Identifier: Apache-2.0

import Control
import Testing

@Suite struct MemberListTests {
    @Test(
        "a name that a command could take for an option or a path is left out",
        arguments: ["-f", "a/b", "a b"]
    )
    func invalidName(name: String) {
        var status = Samples.status
        status.members[0].name = name
        #expect(MemberList(status).entries.map(\.name) == status.members.dropFirst().map(\.name))
    }
}
