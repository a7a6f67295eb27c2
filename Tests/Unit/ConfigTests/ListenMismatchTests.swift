// SPDX-License-Identifier: Apache-2.0

import Config
import Testing

@Suite("published addresses on which electd does not listen")
struct ListenMismatchTests {
    private func mismatch(_ published: String, lines: String) throws -> ListenMismatch? {
        let file = try Configuration(text: "[Cluster]\nName=a\n[Node]\n\(lines)", hostName: "db1")
        return ListenMismatch(published: published.split(separator: " ").map(String.init), file)
    }

    @Test(
        "a wildcard, another spelling, or a name with the right port is no mismatch",
        arguments: [
            ("10.0.0.1 [fd00::1] db1.example", ""), ("[fd00:0::1]:7400", "[fd00::1]:7400"),
            ("db1.example:7400", "10.0.0.1:7400"), ("", "10.0.0.1:7400"),
        ]
    )
    func matching(published: String, listen: String) throws {
        #expect(try mismatch(published, lines: "Listen=\(listen)") == nil)
    }

    @Test(
        "the advised line is valid beside the existing ones, and ends the mismatch",
        arguments: [
            ("10.0.0.1:7400", "", "0.0.0.0:7400 [::]:7400"),
            ("10.0.0.1 10.1.0.1:7400", "", "0.0.0.0:7377 [::]:7377 0.0.0.0:7400 [::]:7400"),
            ("10.0.0.1 10.1.0.1", "10.0.0.1", "10.1.0.1:7377"),
            ("[fd00::1]", "0.0.0.0", "[fd00::1]:7377"),
            ("10.0.0.1:7400 db1.example:7400", "10.0.0.1", "0.0.0.0:7400 [::]:7400"),
        ]
    )
    func advice(published: String, listen: String, advised: String) throws {
        let found = try #require(try mismatch(published, lines: "Listen=\(listen)"))
        #expect(found.remedy.split(separator: "'").contains("Listen=\(advised)"))
        #expect(try mismatch(published, lines: "Listen=\(listen)\nListen=\(advised)") == nil)
    }
}
