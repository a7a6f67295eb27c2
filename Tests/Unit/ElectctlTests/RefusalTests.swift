// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import CommandSupport

@Suite("refusals that another host has worded")
struct RefusalTests {
    @Test("only a host in several clusters names its own instance", arguments: ["web", "default"])
    func remark(name: String) throws {
        let instance = try #require(Instance(name))
        let other = try #require(Instance("mail"))
        #expect(instance.refusalRemark(among: [instance]).isEmpty)
        #expect(
            instance.refusalRemark(among: [instance, other])
                == " (on this host, this cluster is --instance \(name))"
        )
    }
}
