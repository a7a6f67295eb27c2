// SPDX-License-Identifier: Apache-2.0

import Glibc
import SystemPackage

/// The IDs and attributes of the calling process.
package enum CurrentProcess {
    package static var id: Int32 { getpid() }
    package static var parent: Int32 { getppid() }
    package static var group: Int32 { getpgrp() }

    /// The parent, its parent and so on, as far as /proc shows them.
    package static var ancestors: [Int32] {
        sequence(first: parent) { ProcessFiles(of: $0)?.parent }.filter { $0 > 0 }
    }

    /// The command line with a NUL after each argument. A `String` would replace invalid UTF-8.
    package static var rawArguments: [[CChar]] {
        (0..<Int(CommandLine.argc)).map { index -> [CChar] in
            guard let start = unsafe CommandLine.unsafeArgv[index] else { return [0] }
            return unsafe Array(UnsafeBufferPointer(start: start, count: strlen(start) + 1))
        }
    }

    package static func setUmask(_ mask: UInt32) { umask(mask) }

    /// Changes the effective user and group, and drops the supplementary groups. Only root may do
    /// this.
    package static func setEffective(user: UInt32, group: UInt32) throws(SystemError) {
        guard setgroups(0, nil) == 0, setegid(group) == 0, seteuid(user) == 0 else {
            throw SystemError("change the user", "", Errno(rawValue: errno))
        }
    }

    /// Lets another thread use this processor.
    package static func yieldProcessor() { sched_yield() }

    /// Exits without running exit handlers or flushing buffers (_exit(2)).
    package static func exitImmediately(_ status: Int32) -> Never { _exit(status) }
}
