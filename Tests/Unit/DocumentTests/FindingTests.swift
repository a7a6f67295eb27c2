// SPDX-License-Identifier: Apache-2.0

import Control
import Foundation
import Testing

@testable import Doctor

@Suite("the findings of the doctor in the guide to monitoring")
struct FindingTests {
    private func quoted(in text: Substring, by mark: Character) -> [String] {
        text.split(separator: mark, omittingEmptySubsequences: false).enumerated()
            .filter { $0.offset % 2 == 1 }.map { String($0.element) }
    }

    @Test("the guide lists every code, under its severity")
    func listed() throws {
        let lists = try Page("docs/monitoring.adoc").part("findings").lines.joined()
            .split(separator: "Remarks:").map { Set(quoted(in: $0, by: "`")) }
        try #require(lists.count == 2)
        // The severity of the daemon's problems depends on the situation.
        let published = Set(Problem.Kind.allCases.map(\.code))
        let faults = Set(FaultCode.allCases.map(\.rawValue))
        let remarks = Set(RemarkCode.allCases.map(\.rawValue))
        expectSame(page: lists[0].subtracting(published), code: faults)
        expectSame(page: lists[1].subtracting(published), code: remarks)
        #expect(published.subtracting(lists.joined()) == [])
    }
}
