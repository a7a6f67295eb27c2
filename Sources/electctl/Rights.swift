// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import SystemPackage

/// Whether only root can change the file or directory at this path, and the way to it.
func isControlledByRoot(_ path: String) -> Bool {
    guard let resolved = unsafe realpath(path, nil) else { return false }
    defer { unsafe free(resolved) }
    // The directory of a link counts, as does that of its target.
    return [path, unsafe String(cString: resolved)].allSatisfy { path in
        let way = sequence(first: FilePath(path)) {
            $0.lastComponent == nil ? nil : $0.removingLastComponent()
        }
        return way.allSatisfy { step in
            var found = stat()
            guard unsafe stat(step.string, &found) == 0 else { return false }
            return found.st_uid == 0 && found.st_mode & S_IWOTH == 0
        }
    }
}

/// Makes root act as the owner of the daemon's runtime directory, for the rest of this process.
func becomeDaemonUser(at socket: String) throws(Failure) {
    var found = stat()
    let directory = FilePath(socket).removingLastComponent().appending(".").string
    guard geteuid() == 0, unsafe stat(directory, &found) == 0, found.st_uid != 0 else { return }
    guard setegid(found.st_gid) == 0, seteuid(found.st_uid) == 0 else {
        throw Failure("cannot act as the user of electd: \(Errno(rawValue: errno)); name the file")
    }
}
