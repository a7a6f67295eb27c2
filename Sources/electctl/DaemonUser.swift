// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import SystemPackage

/// The user of a daemon that has fewer rights than this process of root.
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
        (user, group) = (found.st_uid, found.st_gid)
    }

    /// Whether this user can change the file or directory at this path, or the way to it.
    func controls(_ path: FilePath) -> Bool {
        // The directory of a link counts, as does that of its target.
        [path, FilePath(Look.resolved(path.string))].contains { path in
            let way = sequence(first: path) {
                $0.lastComponent == nil ? nil : $0.removingLastComponent()
            }
            return way.contains { step in
                var found = stat()
                guard unsafe stat(step.string, &found) == 0 else { return true }
                let writable = found.st_gid == group ? S_IWGRP | S_IWOTH : S_IWOTH
                return found.st_uid == user || found.st_mode & writable != 0
            }
        }
    }

    /// Acts as this user for the rest of this process.
    func become() throws(Failure) {
        guard setegid(group) == 0, seteuid(user) == 0 else {
            let error = Errno(rawValue: errno)
            throw Failure("cannot act as the user of electd: \(error); name the key file")
        }
    }
}
