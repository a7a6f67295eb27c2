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

    /// The pipe of each `run` above this process, as `PID:DESCRIPTOR`.
    private static var inheritedPipes: [String] {
        (ProcessEnvironment[Self.variable] ?? "").split(separator: ",").map(String.init)
    }

    /// Tells the future children of this process where the pipe is. An outer `run` must learn of their
    /// addresses too, because it may kill this one.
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

    /// Puts the names back after reading them, because both processes of `run` may need them.
    private func registeredNames() -> Set<String> {
        let bytes = (try? pipe.read.read(upTo: 1 << 16)) ?? []
        _ = try? pipe.write.writeAll(bytes)
        let lines = bytes.split(separator: UInt8(ascii: "\n"))
        return Set(lines.map { String(decoding: $0, as: UTF8.self) })
    }

    // MARK: Called by the holder of an address

    static var isUnderRun: Bool { !inheritedPipes.isEmpty }

    /// Returns false if a `run` above this process cannot remove the address.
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

    /// The name is checked because a process ID means another process in another PID namespace.
    private static func isCapableGuard(_ process: Int32) -> Bool {
        guard let status = ProcessStatus(of: process) else { return false }
        return status.name == processName && status.mayConfigureNetwork
            && SymbolicLink.target(of: "/proc/\(process)/ns/net")
                == SymbolicLink.target(of: "/proc/self/ns/net")
    }
}
