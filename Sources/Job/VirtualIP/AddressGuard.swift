// SPDX-License-Identifier: Apache-2.0

package import Linux
import SystemPackage

/// Lets `electctl run` remove the virtual IPs of its command, which outlive a killed holder. It does
/// for `run` what electd-guard.service does for units, and works without the daemon.
///
/// Each holder writes its address into a pipe of `run`. It opens the pipe through /proc, so that no
/// command inherits a descriptor, and no wrapper can close one.
package struct AddressGuard {
    /// The name of the process that calls `export`.
    package static let processName = "run-guard"
    /// The environment variable in which holders find the pipes.
    private static let variable = "ELECTD_RUN"

    /// Both ends stay open until `close`.
    private let pipe: (read: FileDescriptor, write: FileDescriptor)

    package init() throws(SystemError) {
        pipe = try Launch.pipe(.nonBlocking)
    }

    package func close() {
        try? pipe.read.close()
        try? pipe.write.close()
    }

    /// The pipes of all `electctl run` ancestors of this process, each as `PID:DESCRIPTOR`.
    private static var inheritedPipes: [String] {
        (ProcessEnvironment[Self.variable] ?? "").split(separator: ",").map(String.init)
    }

    /// Tells future child processes where the pipe is. If `electctl run` is nested, the outer pipes
    /// stay in the list, because the outer process may kill this one and must then clean up.
    package func export() {
        let pipes = Self.inheritedPipes + ["\(CurrentProcess.id):\(pipe.write.rawValue)"]
        ProcessEnvironment[Self.variable] = pipes.joined(separator: ",")
    }

    package func removeLeftovers() throws(SystemError) {
        let names = registeredNames()
        guard !names.isEmpty else { return }
        for entry in try InterfaceAddress.all() where entry.isFloating {
            if names.contains(entry.name) { try entry.remove() }
        }
    }

    /// Reads the registered addresses from the pipe. They are written back, because both
    /// `electctl run` and its guard process may need them.
    private func registeredNames() -> Set<String> {
        let bytes = (try? pipe.read.read(upTo: 1 << 16)) ?? []
        _ = try? pipe.write.writeAll(bytes)
        let lines = bytes.split(separator: UInt8(ascii: "\n"))
        return Set(lines.map { String(decoding: $0, as: UTF8.self) })
    }

    // MARK: Called by the holder of an address

    static var isUnderRun: Bool { !inheritedPipes.isEmpty }

    /// Registers the address with every `electctl run` ancestor of this process. Returns false if
    /// any of them would be unable to remove it.
    static func register(_ virtualIP: InterfaceAddress) -> Bool {
        !inheritedPipes.map { register(virtualIP, at: $0) }.contains(false)
    }

    private static func register(_ virtualIP: InterfaceAddress, at location: String) -> Bool {
        let numbers = location.split(separator: ":").compactMap { Int32($0) }
        guard numbers.count == 2, isCapableGuard(numbers[0]),
            let opened = try? Launch.openPipe(numbers[1], of: numbers[0])
        else { return false }
        let pipe = FileDescriptor(rawValue: opened)
        defer { try? pipe.close() }
        return (try? pipe.writeAll("\(virtualIP.name)\n".utf8)) != nil
    }

    /// Whether the process is a guard that can remove addresses in this network namespace. Its name
    /// is checked too, because the ID may come from a different PID namespace.
    private static func isCapableGuard(_ process: Int32) -> Bool {
        guard let status = ProcessStatus(of: process) else { return false }
        return status.name == processName && status.mayConfigureNetwork
            && SymbolicLink.target(of: "/proc/\(process)/ns/net")
                == SymbolicLink.target(of: "/proc/self/ns/net")
    }
}
