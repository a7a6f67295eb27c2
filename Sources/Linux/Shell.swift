// SPDX-License-Identifier: Apache-2.0

internal import CLinux

public enum Shell {
    /// Returns nil if /etc/passwd has no such user.
    public static func userID(named name: String) -> UInt32? {
        UInt32(exactly: unsafe clinux_local_user(name))
    }

    /// Starts `sh -c` in a new session, without input and output. It exits with 126 if it cannot
    /// become the user.
    public static func start(_ command: String, as user: String?) throws(SystemError) -> Int32 {
        try checked(unsafe clinux_start_shell(command, user ?? ""), "fork")
    }
}
