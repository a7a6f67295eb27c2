// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@Suite struct MovedProcessesTests {
    private var moved = MovedProcesses(scope: "a.scope", unit: "a.service", known: [10])

    /// Each row has the ID of a process, its parent and its session.
    private func processes(_ rows: [Int32]...) -> [MovedProcesses.Process] {
        rows.map { .init(id: $0[0], parent: $0[1], session: $0[2]) }
    }

    @Test("descendants and orphans of the main process belong to the unit, but no other process")
    func family() {
        let own = processes([13, 1, 11], [10, 1, 10], [11, 10, 11], [12, 1, 10])
        let others = processes([20, 1, 20], [21, 20, 20])
        #expect(moved.select(from: own + others).map(\.id) == [13, 10, 11, 12])
    }

    @Test("a main process in somebody's login session does not claim that session")
    mutating func foreignSession() {
        let all = processes([5, 1, 5], [10, 5, 5], [11, 5, 5])
        moved.update(from: all)
        #expect(moved.select(from: all).map(\.id) == [10])
    }

    @Test("an ID is remembered for as long as a process or a session has it")
    mutating func memory() {
        moved.update(from: processes([10, 1, 10], [11, 10, 11]))
        moved.update(from: processes([11, 1, 11], [12, 1, 10]))
        #expect(moved.known == [10, 11, 12])
        moved.update(from: processes([11, 1, 11]))
        #expect(moved.known == [11])
    }

    @Test("the file tells moved processes from a container, whose whole scope is killed")
    func file() {
        let text = "libpod-1.scope b.service\na.scope a.service 10\n"
        let read = EscapedWork(text: text)
        #expect(read.moved == [moved] && read.owners.count == 1 && read.text == text)
    }
}
