// SPDX-License-Identifier: Apache-2.0

package import Control
import Linux
package import SystemPackage

/// The unprivileged user that the daemon runs as. When electctl runs as root, it must not trust
/// paths that this user could have manipulated.
package struct DaemonUser {
    private let user: UInt32
    private let group: UInt32

    /// Takes the owner of the socket's directory. Returns nil unless root talks to another user.
    package init?(socket: String) {
        let directory = FilePath(socket).removingLastComponent().appending(".").string
        guard effectiveUser() == 0, let found = try? FileSystem.status(of: directory),
            found.userID.rawValue != 0
        else {
            return nil
        }
        user = found.userID.rawValue
        group = found.groupID.rawValue
    }

    package func owns(directory: String) -> Bool {
        DaemonUser(socket: directory + "/electd.sock")?.user == user
    }

    /// Whether systemd runs the unit as this user.
    package func runs(_ unit: String) -> Bool { HostProbe.property("UID", of: unit) == ["\(user)"] }

    /// Whether this user can change the file or directory at this path, or redirect the path.
    package func controls(_ path: FilePath) -> Bool {
        guard let found = try? FileSystem.status(of: path.string) else { return true }
        let writable: FilePermissions =
            found.groupID.rawValue == group ? [.groupWrite, .otherWrite] : .otherWrite
        return found.userID.rawValue == user || !found.permissions.isDisjoint(with: writable)
            || controls(pathTo: path)
    }

    /// Whether this user can redirect the path to another file, including through any symbolic link
    /// along the way.
    ///
    /// - Parameter links: how many more links to follow; see path_resolution(7).
    package func controls(pathTo path: FilePath, links: Int = 40) -> Bool {
        if path.lastComponent == nil { return path.isEmpty }
        let directory = path.removingLastComponent()
        if links < 0 || controls(directory) { return true }
        guard let target = SymbolicLink.target(of: path.string) else { return false }
        return controls(pathTo: directory.pushing(FilePath(target)), links: links - 1)
    }

    /// Acts as this user for the rest of this process.
    package func become() throws(Failure) {
        do { try CurrentProcess.setEffective(user: user, group: group) } catch {
            throw Failure(
                .failure,
                "cannot act as the user of electd: \(error.errno); name the key file"
            )
        }
    }
}
