// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import GoldenFile
import Paxos
import Testing

@testable import Storage

@Suite struct ImpossibleRecordTests {
    @Test("a record that no correct host can have written is not read")
    func impossible() throws {
        let valid = try #require(RecordSample.all.map(\.record).first { $0.accepted != nil })
        func objection(after change: (inout Record) -> Void) -> String {
            var record = valid
            change(&record)
            do {
                _ = try Record(
                    record.encoded,
                    id: record.id,
                    key: record.node.key,
                    hash: ToyHash.self
                )
                return ""
            } catch {
                return "\(error)"
            }
        }
        #expect(objection { _ in } == "")
        #expect(objection { $0.id = RecordID(0) } == "its write number is 0")
        #expect(objection { $0.promised = .zero }.hasSuffix("promised only \(Ballot.zero)"))
        #expect(objection { $0.decided = nil }.hasSuffix("while 1 was open"))
    }
}
