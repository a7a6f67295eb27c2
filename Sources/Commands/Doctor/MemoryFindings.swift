// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Linux
import VirtualIP

/// The processes that lock their memory: the daemon what it uses, and the guards all of theirs.
struct MemorySnapshot {
    private static let daemonName = "electd"

    var processes: [(name: String, process: Int32, isSwappable: Bool)]

    /// Reports the processes whose memory is not locked; nil if there was no process to examine.
    func examined() -> Examination? {
        guard !processes.isEmpty else { return nil }
        let unlocked = processes.filter(\.isSwappable)
        let findings = unlocked.map {
            let risk =
                $0.name == Self.daemonName
                ? "a shortage of memory can delay its heartbeats and cause a failover"
                : "it can freeze if the root disk hangs; the job may then still run when another "
                    + "host takes over"
            return Problem.remark(
                .memoryNotLocked,
                "\($0.name) (process \($0.process)) has not locked its memory, so \(risk)",
                remedy:
                    "start it with LimitMEMLOCK=infinity in its unit, or after 'ulimit -l unlimited'; a container "
                    + "needs that limit too"
            )
        }
        return Examination(
            "memory",
            summary: unlocked.isEmpty
                ? "electd keeps the memory that it uses locked in RAM"
                : "not locked in RAM: \(unlocked.map(\.name).joined(separator: ", "))",
            findings
        )
    }

    /// Finds out whether the daemon and the guards on this host have locked their memory.
    ///
    /// - Parameter isMainUnit: whether the daemon runs as electd.service. Only then are the guards
    ///   included, because a guard process does not show which daemon it belongs to.
    static func here(daemon: Int32?, isMainUnit: Bool) -> MemorySnapshot {
        var named = daemon.map { [(daemonName, $0)] } ?? []
        if isMainUnit {
            if let process = HostProbe.mainProcess(of: Instance.current.unit(.guard)) {
                named.append(("electd-guard", process))
            }
            named += ProcessStatus.all().filter { $0.name == AddressGuard.processName }
                .map { ("electctl run", $0.process) }
        }
        return MemorySnapshot(
            processes: named.compactMap { name, process in
                ProcessFiles(of: process).map { (name, process, $0.isSwappable) }
            }
        )
    }
}
