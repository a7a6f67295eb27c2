// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import Linux
import SystemPackage

/// The unprivileged user that the daemon runs as. When electctl runs as root, it must not trust
/// paths that this user could have manipulated.
struct DaemonUser {
    private let user: uid_t
    private let group: gid_t

    /// Takes the owner of the socket's directory. Returns nil unless root talks to another user.
    init?(socket: String) {
        var found = stat()
        let directory = FilePath(socket).removingLastComponent().appending(".").string
        guard geteuid() == 0, unsafe stat(directory, &found) == 0, found.st_uid != 0 else {
            return nil
        }
        user = found.st_uid
        group = found.st_gid
    }

    func owns(directory: String) -> Bool {
        DaemonUser(socket: directory + "/electd.sock")?.user == user
    }

    /// Whether systemd runs the unit as this user.
    func runs(_ unit: String) -> Bool {
        let shown = HostProbe.program("systemctl", "show", "-P", "UID", "--", unit)
        return shown?.split(separator: "\n") == ["\(user)"]
    }

    /// Whether this user can change the file or directory at this path, or redirect the path.
    func controls(_ path: FilePath) -> Bool {
        var found = stat()
        guard unsafe stat(path.string, &found) == 0 else { return true }
        let writable = found.st_gid == group ? S_IWGRP | S_IWOTH : S_IWOTH
        return found.st_uid == user || found.st_mode & writable != 0 || controls(pathTo: path)
    }

    /// Whether this user can make the path lead to another file. Each link of a chain counts.
    ///
    /// - Parameter links: how many more links to follow; see path_resolution(7).
    func controls(pathTo path: FilePath, links: Int = 40) -> Bool {
        if path.lastComponent == nil { return path.isEmpty }
        let directory = path.removingLastComponent()
        if links < 0 || controls(directory) { return true }
        guard let target = SymbolicLink.target(of: path.string) else { return false }
        return controls(pathTo: directory.pushing(FilePath(target)), links: links - 1)
    }

    /// Acts as this user for the rest of this process.
    func become() throws(Failure) {
        guard setgroups(0, nil) == 0, setegid(group) == 0, seteuid(user) == 0 else {
            let error = Errno(rawValue: errno)
            throw Failure("cannot act as the user of electd: \(error); name the key file")
        }
    }
}
