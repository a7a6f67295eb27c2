// SPDX-License-Identifier: Apache-2.0

import Control
import Foundation
import Testing

@Suite("the findings of the doctor in the guide to monitoring")
struct FindingTests {
    /// The codes that electctl passes as the first argument of calls whose name ends like this.
    private func codes(passedTo name: String) throws -> Set<String> {
        let folder = "Sources/Programs/electctl"
        let files = try FileManager.default.subpathsOfDirectory(
            atPath: "\(Page.root.path)/\(folder)"
        )
        let source = try files.filter { $0.hasSuffix(".swift") }
            .flatMap { try Page("\(folder)/\($0)").lines }.joined()
        let arguments = source.components(separatedBy: "\(name)(").dropFirst()
        return Set(arguments.flatMap { quoted(in: $0.prefix { !",)".contains($0) }, by: "\"") })
    }

    private func quoted(in text: Substring, by mark: Character) -> [String] {
        text.split(separator: mark, omittingEmptySubsequences: false).enumerated()
            .filter { $0.offset % 2 == 1 }.map { String($0.element) }
    }

    @Test("the guide lists every code, under its severity")
    func listed() throws {
        let lists = try Page("docs/monitoring.adoc").part("findings").lines.joined()
            .split(separator: "Remarks:").map { Set(quoted(in: $0, by: "`")) }
        try #require(lists.count == 2)
        let faults = try codes(passedTo: ".fault").union(codes(passedTo: ".addFault"))
        let remarks = try codes(passedTo: ".remark").union(codes(passedTo: ".addRemark"))
        // The severity of these depends on the situation.
        let either = try codes(passedTo: " Finding").union(Problem.Kind.allCases.map(\.rawValue))
        expectSame(page: lists[0].subtracting(either), code: faults)
        expectSame(page: lists[1].subtracting(either), code: remarks)
        #expect(either.subtracting(lists.joined()) == [])
    }
}
