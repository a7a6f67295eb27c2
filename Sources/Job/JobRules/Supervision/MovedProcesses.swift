// SPDX-License-Identifier: Apache-2.0

package import JobTypes

/// The processes of a leader unit whose main process has moved into a scope, as a snap's does. They
/// must end with the unit. However, the scope may also hold unrelated processes, now or later, so
/// electd never kills it as a whole, and selects the unit's processes anew before each signal.
package struct MovedProcesses: Equatable {
    package struct Process {
        package let id: Int32
        package let parent: Int32
        package let session: Int32

        package init(id: Int32, parent: Int32, session: Int32) {
            self.id = id
            self.parent = parent
            self.session = session
        }
    }

    package let scope: UnitName
    package let unit: UnitName
    /// The IDs of the processes that are known to belong to the unit.
    package var known: Set<Int32>

    package init(scope: UnitName, unit: UnitName, known: Set<Int32>) {
        self.scope = scope
        self.unit = unit
        self.known = known
    }

    /// Selects the known processes and their descendants. An orphan is recognised by its session,
    /// which has the ID of the ancestor that created it.
    package func select(from processes: [Process]) -> [Process] {
        let children = Dictionary(grouping: processes, by: \.parent)
        let sessions = Dictionary(grouping: processes, by: \.session)
        var family = known
        var queue = Array(known)
        while let ancestor = queue.popLast() {
            for process in children[ancestor, default: []] + sessions[ancestor, default: []]
            where family.insert(process.id).inserted {
                queue.append(process.id)
            }
        }
        return processes.filter { family.contains($0.id) }
    }

    /// Remembers the present descendants, and forgets the IDs that the kernel may reuse.
    package mutating func update(from processes: [Process]) {
        let own = select(from: processes)
        known = known.intersection(own.map(\.session)).union(own.map(\.id))
    }
}
