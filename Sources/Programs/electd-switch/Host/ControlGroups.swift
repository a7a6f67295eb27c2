// SPDX-License-Identifier: Apache-2.0

import Glibc
import JobRules
import Linux

/// Through its control group the kernel shows and kills all processes of a unit, without the service
/// manager or a bus.
struct ControlGroups {
    /// cgroup v2 alone, v2 beside v1, and the tree of systemd in v1.
    private static let roots = [
        "/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd",
    ]

    private var groups: [(unit: UnitName, path: String)] = []

    /// A template stands for all its instances.
    ///
    /// - Parameter containers: Their scopes count as groups of the units that have started them.
    init(of units: [UnitName], containers: Containers = Containers(), below roots: [String] = roots)
    {
        let names = Set(units)
        groups = Self.all(below: units.isEmpty ? [] : roots)
            .map { (unit: containers.owners[$0.unit] ?? $0.unit, path: $0.path) }
            .filter { names.contains($0.unit) || names.contains($0.unit.template) }
    }

    static var scopes: Set<UnitName> {
        Set(all(below: roots).map(\.unit).filter { $0.kind == .scope })
    }

    private static func all(below roots: [String]) -> [(unit: UnitName, path: String)] {
        var slices = roots
        var found = [(unit: UnitName, path: String)]()
        while let slice = slices.popLast() {
            for name in entries(of: slice, onlyDirectories: true) {
                // systemd escapes names that look like files of the kernel: `_memory.service`.
                let unit = UnitName(name.hasPrefix("_") ? String(name.dropFirst()) : name)
                found.append((unit, "\(slice)/\(name)"))
                // Search only in slices, because a container may have units with the same names.
                if unit.kind == .slice { slices.append("\(slice)/\(name)") }
            }
        }
        return found
    }

    var frozen: [UnitName] {
        groups.filter { contents(of: "\($0.path)/cgroup.freeze") == "1\n" }.map(\.unit)
    }

    /// The unit of each process.
    var owners: [pid_t: UnitName] {
        let pairs = groups.flatMap { group in processes(below: group.path).map { ($0, group.unit) }
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// The processes whose parents are not in these groups.
    var topProcesses: [ProcessStatus] {
        let all = Set(processes)
        return all.compactMap { ProcessStatus(of: $0) }.filter { !all.contains($0.parent) }
    }

    /// The units that have processes.
    var populated: Set<UnitName> { Set(groups.filter { isPopulated($0.path) }.map(\.unit)) }

    var processes: [pid_t] { groups.flatMap { processes(below: $0.path) } }

    /// The threads that wait in the kernel.
    var waiting: [ProcessStatus] {
        processes.flatMap { entries(of: "/proc/\($0)/task") }
            .compactMap { pid_t($0).flatMap { ProcessStatus(of: $0) } }.filter(
                \.isInUninterruptibleSleep
            )
    }

    func terminate() { send(SIGTERM, to: processes) }

    /// Returns the units that had processes.
    @discardableResult
    func kill() -> [UnitName] {
        var killed: Set<UnitName> = []
        for (unit, path) in groups where isPopulated(path) {
            // Killing umount(8) would keep the file system mounted, and writable.
            if unit.isMount, case let all = processes(below: path),
                all.contains(where: isUnmounting)
            {
                let others = all.filter { !isUnmounting($0) }
                if !others.isEmpty { killed.insert(unit) }
                send(SIGKILL, to: others)
                continue
            }
            killed.insert(unit)
            if FileSystem.overwrite("\(path)/cgroup.kill", with: "1") { continue }
            // Linux before 5.14 has no cgroup.kill. Repeat this, because processes may fork.
            for _ in 0..<20 { send(SIGKILL, to: processes(below: path)) }
        }
        return killed.sorted()
    }

    /// Helpers have names such as `umount.nfs`, and systemd's child is `(umount)` before its exec.
    private func isUnmounting(_ process: pid_t) -> Bool {
        let name = ProcessStatus(of: process)?.name ?? ""
        return name.contains("umount") || name.hasPrefix("fusermount")
    }

    /// The kernel's own answer includes subgroups that cannot be listed. cgroup v1 has none.
    private func isPopulated(_ path: String) -> Bool {
        contents(of: "\(path)/cgroup.events")?.contains("populated 1")
            ?? !processes(below: path).isEmpty
    }

    private func send(_ signal: Int32, to processes: [pid_t]) {
        // A process of another PID namespace is shown as 0.
        for process in processes where process > 0 { Signals.send(signal, to: process) }
    }

    private func processes(below path: String) -> [pid_t] {
        let own = (contents(of: "\(path)/cgroup.procs") ?? "").words.compactMap { pid_t($0) }
        return own
            + entries(of: path, onlyDirectories: true).flatMap { processes(below: "\(path)/\($0)") }
    }
}

/// The addresses that these units have added and that are still on an interface.
func floatingAddresses(of units: [UnitName]) -> [(unit: UnitName, entry: InterfaceAddress)] {
    units.flatMap { unit -> [(unit: UnitName, entry: InterfaceAddress)] in
        guard let text = unit.virtualIP,
            let address = SocketAddress(numericHost: text, port: 0)
        else { return [] }
        return ((try? InterfaceAddress.all()) ?? [])
            .filter { $0.isFloating && $0.has(address) }.map { (unit, $0) }
    }
}
