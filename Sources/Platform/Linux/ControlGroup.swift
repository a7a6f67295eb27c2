// SPDX-License-Identifier: Apache-2.0

package import JobTypes
import SystemPackage

/// One lifetime of a control group of cgroup v2. The kernel removes only empty groups, so a group
/// that is gone has no process left, not even one that hangs in a system call.
package struct ControlGroup {
    /// Paths have a meaning only within one cgroup namespace.
    private let namespace: String
    /// A unit that restarts gets the same path, but a new inode.
    private let inode: UInt64
    private let path: String

    /// The path of this process's group, such as `/system.slice/cron.service`.
    package static var ownPath: String? {
        lines(of: nil).first { $0.hasPrefix("0::") }.map { String($0.dropFirst(3)) }
    }

    /// The names of the groups around a process, outermost first, in all hierarchies. They include
    /// its systemd unit. The default is this process.
    package static func units(around process: Int32? = nil) -> [UnitName] {
        lines(of: process).flatMap { line in
            line.split(separator: "/").dropFirst().map { UnitName(controlGroup: String($0)) }
        }
    }

    private static func lines(of process: Int32?) -> [Substring] {
        ProcessFiles.text("cgroup", of: process?.description ?? "self")?.split(separator: "\n")
            ?? []
    }

    private static var ownNamespace: String? { SymbolicLink.target(of: "/proc/self/ns/cgroup") }

    /// Where the groups are mounted. It is nil unless this process finds itself there, because all
    /// groups seem to be gone from a hidden or foreign mount.
    private static var mountPoint: String? {
        guard let own = ownPath else { return nil }
        return ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"].first { root in
            FileSystem.exists("\(root)/cgroup.controllers")
                && FileSystem.lines(ofRegularFile: "\(root)\(own)/cgroup.procs")
                    .contains("\(CurrentProcess.id)\n")
        }
    }

    package init?(at path: String) {
        guard let namespace = Self.ownNamespace, let root = Self.mountPoint,
            let status = try? FileSystem.status(of: root + path)
        else { return nil }
        self.namespace = namespace
        self.path = path
        inode = UInt64(status.inode.rawValue)
    }

    init?(text: String) {
        let words: [Substring] = text.split(separator: " ", maxSplits: 2)
        guard words.count == 3, let inode = UInt64(words[1]) else { return nil }
        // Another user has written the text, and must not lead the daemon to a disk that hangs.
        let parts = words[2].utf8.split { $0 == UInt8(ascii: "/") || $0 == 0 }
        guard words[2].hasPrefix("/"), !parts.contains(where: { $0.elementsEqual("..".utf8) })
        else { return nil }
        namespace = String(words[0])
        path = String(words[2])
        self.inode = inode
    }

    var text: String { "\(namespace) \(inode) \(path)" }

    /// False if this process cannot tell.
    var isGone: Bool {
        guard namespace == Self.ownNamespace, let root = Self.mountPoint else { return false }
        do { return try FileSystem.status(of: root + path).inode.rawValue != inode } catch {
            return error.errno == .noSuchFileOrDirectory
        }
    }
}
