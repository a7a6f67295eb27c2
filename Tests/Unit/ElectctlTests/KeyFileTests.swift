// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import CommandSupport
@testable import SetupCommands

@Suite("the source of the credential") struct KeyFileTests {
    @Test(
        "the last line of a unit and its drop-ins counts",
        arguments: [
            ("", "/etc/a.key"), ("LoadCredential=other:/b", "/etc/a.key"),
            ("#LoadCredential=cluster.key:/b", "/etc/a.key"),
            (" LoadCredential = cluster.key:/srv/b c.key ", "/srv/b c.key"),
            ("Type=notify\r\nLoadCredential=\\\r\n cluster.key:/b\r", "/b"),
            ("[X-Notes]\nLoadCredential=cluster.key:/b", "/etc/a.key"),
            ("LoadCredential=", nil), ("LoadCredential=cluster.key:/etc/%i.key", nil),
        ] as [(String, String?)]
    )
    func source(dropIn: String, path: String?) {
        let text = "[Service]\nLoadCredential=cluster.key:/etc/a.key\n\n[Service]\n\(dropIn)\n"
        #expect(KeyFile.credentialSource(inUnitText: text) == path)
    }
}
