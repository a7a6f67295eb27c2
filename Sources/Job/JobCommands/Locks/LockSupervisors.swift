// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import ElectClient
import ElectTypes
import JobRules
import JobTypes
import Linux
import VirtualIP

/// Finds out who can confirm the end of a locked command if `electctl lock` is killed with it: the
/// guard of an `electctl run` above it, or the kernel for a leader unit.
struct LockSupervisors {
    let socket: String

    /// The guards adopt all orphans of the command, so they know when no process of it is left.
    var guards: [String] {
        CurrentProcess.ancestors.filter { ProcessStatus(of: $0)?.name == AddressGuard.processName }
            .compactMap(ProcessStatus.uniqueName)
    }

    /// The control group of the leader unit that contains this process. Other units do not count,
    /// because nothing requires their work to stay in their group.
    var leaderUnit: ControlGroup? {
        let path: [String] = ControlGroup.ownPath?.split(separator: "/").map(String.init) ?? []
        guard let depth = path.firstIndex(where: { UnitName($0).kind != .slice }) else {
            return nil
        }
        let unit = UnitName(controlGroup: path[depth])
        guard runtimeDirectories.contains(where: { isLeaderUnit(unit, runtime: $0) }) else {
            return nil
        }
        return ControlGroup(at: "/" + path[...depth].joined(separator: "/"))
    }

    private func isLeaderUnit(_ unit: UnitName, runtime: String) -> Bool {
        let names: [UnitName] = [unit, unit.template]
        let listed = [UnitName](text: HostProbe.file(SwitchFile.units.path(runtime: runtime)) ?? "")
        if names.contains(where: listed.contains) { return true }
        // After `systemctl enable --now`, a unit has its gate before electd-switch has listed it.
        let instance = Instance(owning: RuntimeFile.socket.path(in: runtime))
        let gate = DropIn.gate(.leader, of: unit, in: instance).name
        let texts: [String] = names.compactMap {
            HostProbe.file("/run/systemd/generator/\($0).d/\(gate)")
        }
        return texts.first?.isEmpty == false
    }

    /// Lets the daemon release all locks that were taken below this guard. Call it only once wait(2)
    /// has reported that no process is left there.
    func confirmEnd(below guardName: String?) {
        guard let guardName else { return }
        for runtime in runtimeDirectories {
            LockRecord.end(below: guardName, in: RuntimeFile.locks.path(in: runtime))
        }
    }

    /// Includes the other instances, because the job of one cluster may take a lock of another.
    private var runtimeDirectories: Set<String> {
        let own = SymbolicLink.resolve(PublicFiles(beside: socket).directory)
        let all: [String] = ((try? FileSystem.entries(of: "/run")) ?? []).map { "/run/\($0)" }
        return Set(all.filter { $0.hasPrefix(Instance.default.runtimeDirectory) } + [own])
    }
}
