// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux

/// Finds leader units whose main process has moved itself into a scope, as `/snap/bin/PROGRAM` and
/// `systemd-run --scope` do. The unit's own control group is then empty, and only systemd's
/// `MainPID` still links the two.
struct MainProcessWatch {
    /// The scope to which each unit has moved. A unit is reported until its scope is gone, because a
    /// daemon that has detached itself there cannot be recognised, and outlives the job.
    private(set) var scopes: [UnitName: UnitName] = [:]
    private var examined: [UnitName: Int32] = [:]

    func hasNewProcess(_ seen: Observation) -> Bool {
        seen.units.contains { $1.mainProcess != nil && $1.mainProcess != examined[$0] }
    }

    /// Returns the processes that must end with their units.
    mutating func update(_ seen: Observation, presentScopes: Set<UnitName>) -> [MovedProcesses] {
        var moved = seen.files.escapedWork.moved
        for entry in moved { scopes[entry.unit] = entry.scope }
        scopes = scopes.filter { presentScopes.contains($0.value) }
        examined = seen.units.compactMapValues(\.mainProcess)
        for (unit, process) in examined {
            guard let scope = Self.scope(of: process, outside: unit) else { continue }
            scopes[unit] = scope
            if let index = moved.firstIndex(where: { $0.scope == scope && $0.unit == unit }) {
                moved[index].known.insert(process)
            } else {
                moved.append(MovedProcesses(scope: scope, unit: unit, known: [process]))
            }
        }
        for index in moved.indices {
            let processes = ControlGroups(of: [moved[index].scope]).processes
            moved[index].update(from: processes.compactMap { .init(reading: $0) })
        }
        return moved.filter { !$0.known.isEmpty }
    }

    private static func scope(of process: Int32, outside unit: UnitName) -> UnitName? {
        let units: [UnitName] = ControlGroup.units(around: process)
        guard !units.contains(unit) else { return nil }
        // Ignore systemd's own scope, where every new service process spends a moment.
        return units.last { $0.kind == .scope && $0 != "init.scope" }
    }
}

extension MovedProcesses.Process {
    /// Returns nil if the process has ended.
    init?(reading id: Int32) {
        guard let files = ProcessFiles(of: id) else { return nil }
        self.init(id: id, parent: files.parent, session: files.session)
    }
}
