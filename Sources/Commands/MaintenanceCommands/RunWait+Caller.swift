// SPDX-License-Identifier: Apache-2.0

import Control
import JobTypes
import Linux

extension RunWait {
    /// Why maintenance must still wait; nil if no run is in its way. A run that has started this
    /// process does not count, because it would wait for itself.
    mutating func obstacle(in status: Status) -> String? {
        guard let leader = status.answer.leader else { return nil }
        let isLocal = leader == status.selfName
        let runs = remaining(of: status.runs).filter { !(isLocal && $0.containsThisProcess) }
        guard !runs.isEmpty else { return nil }
        return "\(runs.map(\.description).subject("is", "are")) at work on \(leader)"
    }
}

extension ScheduledRun {
    fileprivate var containsThisProcess: Bool {
        if isService { return ControlGroup.units().contains(UnitName(name)) }
        return CurrentProcess.ancestors.contains { UInt64($0) == id }
    }
}
