// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import JobRules

@Suite("programs that no Program= line names") struct UnlistedProgramTests {
    @Test("the list for the doctor does not grow with the number of clients")
    func bounded() {
        var readiness = Readiness()
        for connection in UInt64(0)..<300 {
            readiness.record("app\(connection)", failure: nil, from: connection, at: .zero)
        }
        #expect(readiness.unlistedPrograms.count == 128)
        #expect(readiness.unlistedPrograms.contains("app0"))
    }
}
