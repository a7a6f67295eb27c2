// SPDX-License-Identifier: Apache-2.0

import Glibc
import JobRules
import JobTypes
import Linux

/// Lists and kills the processes of units through their control groups. This needs only the kernel, so
/// it works even if systemd hangs.
struct ControlGroups {
    /// Where systemd keeps its groups with the unified, the hybrid and the legacy hierarchy.
    private static let roots = [
        "/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd",
    ]

    private var groups: [(unit: UnitName, path: String)] = []
    /// The scopes in which only some processes belong to the units.
    private var sharedScopes: [(owner: MovedProcesses, path: String)] = []

    /// Finds the control groups of `units`, where a template stands for all its instances.
    ///
    /// - Parameter escapedWork: The work outside these groups that also belongs to the units.
    init(
        of units: [UnitName],
        escapedWork: EscapedWork = EscapedWork(),
        below roots: [String] = roots
    ) {
        let names = Set(units)
        let all = Self.all(below: units.isEmpty ? [] : roots)
        for moved in escapedWork.moved
        where names.contains(moved.unit) || names.contains(moved.unit.template) {
            sharedScopes += all.filter { $0.unit == moved.scope }.map { (moved, $0.path) }
        }
        groups =
            all
            .map { (unit: escapedWork.owners[$0.unit] ?? $0.unit, path: $0.path) }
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
                let unit = UnitName(controlGroup: name)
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
    var populated: Set<UnitName> {
        let moved = sharedScopes.filter { owner, path in
            // Look for known processes first, which avoids reading the status of each process.
            !owner.known.isDisjoint(with: processes(below: path))
                || !processes(of: owner, below: path).isEmpty
        }
        return Set(groups.filter { isPopulated($0.path) }.map(\.unit) + moved.map(\.owner.unit))
    }

    var processes: [pid_t] {
        groups.flatMap { processes(below: $0.path) }
            + sharedScopes.flatMap { processes(of: $0, below: $1) }
    }

    /// The threads in uninterruptible sleep (state D).
    var uninterruptibleThreads: [ProcessStatus] {
        processes.flatMap { entries(of: "/proc/\($0)/task") }
            .compactMap { pid_t($0).flatMap { ProcessStatus(of: $0) } }.filter(
                \.isInUninterruptibleSleep
            )
    }

    func terminate() { send(SIGTERM, to: processes) }

    /// Kills the processes of all groups, and returns the units that had any.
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
        for (owner, path) in sharedScopes where kill(owner, below: path) {
            killed.insert(owner.unit)
        }
        return killed.sorted()
    }

    /// Kills a unit's processes in a shared scope, and returns whether there were any. This repeats
    /// while new processes appear, because one may fork between the selection and the signal.
    private func kill(_ owner: MovedProcesses, below path: String) -> Bool {
        var owner = owner
        var killed: Set<pid_t> = []
        for _ in 0..<20 {
            let new = processes(of: owner, below: path).filter { !killed.contains($0) }
            if new.isEmpty { break }
            send(SIGKILL, to: new)
            killed.formUnion(new)
            owner.known.formUnion(new)
        }
        return !killed.isEmpty
    }

    private func processes(of owner: MovedProcesses, below path: String) -> [pid_t] {
        // Read /proc only for unknown processes, so that a job with many is still killed in time.
        let all = Set(processes(below: path))
        let unknown = all.subtracting(owner.known).compactMap(MovedProcesses.Process.init(reading:))
        return all.intersection(owner.known).sorted() + owner.select(from: unknown).map(\.id)
    }

    /// Whether the process is umount(8) or a helper such as `umount.nfs`. This also matches
    /// systemd's child, which is named `(umount)` before its exec.
    private func isUnmounting(_ process: pid_t) -> Bool {
        let name = ProcessStatus(of: process)?.name ?? ""
        return name.contains("umount") || name.hasPrefix("fusermount")
    }

    /// Whether the group has a process. `cgroup.events` is preferred because it also covers
    /// subgroups that we may not list, but cgroup v1 lacks that file.
    private func isPopulated(_ path: String) -> Bool {
        contents(of: "\(path)/cgroup.events")?.contains("populated 1")
            ?? !processes(below: path).isEmpty
    }

    private func send(_ signal: Int32, to processes: [pid_t]) {
        // Skip PID 0, which stands for a process in another PID namespace.
        for process in processes where process > 0 { Signals.send(signal, to: process) }
    }

    private func processes(below path: String) -> [pid_t] {
        let own = (contents(of: "\(path)/cgroup.procs") ?? "").words.compactMap { pid_t($0) }
        return own
            + entries(of: path, onlyDirectories: true).flatMap { processes(below: "\(path)/\($0)") }
    }
}

/// The addresses that these units have added and that are still on an interface.
func remainingVirtualIPs(of units: [UnitName]) -> [(unit: UnitName, entry: InterfaceAddress)] {
    units.flatMap { unit -> [(unit: UnitName, entry: InterfaceAddress)] in
        guard let text = unit.virtualIP,
            let address = SocketAddress(numericHost: text, port: 0)
        else { return [] }
        return ((try? InterfaceAddress.all()) ?? [])
            .filter { $0.isFloating && $0.has(address) }.map { (unit, $0) }
    }
}
