// SPDX-License-Identifier: Apache-2.0

import CLinux
import Glibc

/// What /proc/PID/status says about a process or one of its threads (proc(5)).
package struct ProcessStatus: Equatable, Sendable {
    package let process: Int32
    package let parent: Int32
    package let name: String
    /// Whether it waits in the kernel (state D), usually for a disk. Not even SIGKILL may end that.
    package let isInUninterruptibleSleep: Bool
    /// Whether it has CAP_NET_ADMIN.
    package let mayConfigureNetwork: Bool
    /// Changes whenever the thread has run, so two equal statuses mean that it has made no
    /// progress.
    private let contextSwitches: String

    /// Returns nil if the thread has ended or is hidden.
    package init?(of thread: Int32) {
        guard let files = ProcessFiles(of: thread) else { return nil }
        let value: (String) -> String = files.value
        process = Int32(value("Tgid")) ?? thread
        parent = files.parent
        // Keep only printable ASCII, because a process can put terminal control codes into its
        // name.
        name = value("Name").filter { (" "..."~").contains($0) }
        isInUninterruptibleSleep = value("State").hasPrefix("D")
        let netAdminCapability: UInt64 = 1 << 12
        mayConfigureNetwork = (UInt64(value("CapEff"), radix: 16) ?? 0) & netAdminCapability != 0
        contextSwitches = value("voluntary_ctxt_switches")
    }

    package var stuckDescription: String { "process \(process) (\(name)) waits in the kernel" }

    /// Whether a process has this ID, even one that /proc hides from this user.
    package static func exists(_ process: Int32) -> Bool { kill(process, 0) == 0 || errno == EPERM }

    /// Names a process for the rest of this boot, even after its ID has been reused.
    package static func uniqueName(of process: Int32) -> String? {
        let startTime: Int64 = clinux_start_time(process)
        guard Children.areVisibleInProc, startTime >= 0,
            let namespace = SymbolicLink.target(of: "/proc/self/ns/pid")
        else { return nil }
        return "\(namespace) \(process) \(startTime)"
    }

    /// The process group; nil if the process has ended.
    package static func group(of process: Int32) -> Int32? {
        let group = getpgid(process)
        return group < 0 ? nil : group
    }

    /// The descendants of a process, or all processes.
    package static func all(below process: Int32? = nil) -> [ProcessStatus] {
        let found = try? process.map(Children.descendants) ?? Children.processes()
        return (found ?? []).compactMap { ProcessStatus(of: $0.pid) }
    }
}
