// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import JobCommands

@Suite("the drop-ins that 'check --once' applies") struct CheckDropInTests {
    @Test(
        "line ends and a byte order mark make no difference",
        arguments: ["\n", "\r\n", "\r"],
        ["", "\u{FEFF}"]
    )
    func saved(lineEnd: String, mark: String) {
        let lines: [String] = [
            "[Service]", "Environment = A=1 \\", "# why", "  B=2", "Restart=no", "UMask=0027",
            "[Unit]", "After=a.service",
        ]
        let text: String = mark + lines.joined(separator: lineEnd)
        #expect(CheckCommand.settings(in: text) == ["Environment=A=1 B=2", "UMask=0027"])
    }
}
