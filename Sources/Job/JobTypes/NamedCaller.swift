// SPDX-License-Identifier: Apache-2.0

/// One call of `lead`. Of the callers with the same program name on a host, only one works.
package struct NamedCaller: Hashable, Sendable {
    package let program: String
    /// A random word that links the caller's connections. A process ID would not do, because a daemon
    /// in a container cannot see it, and one process may call `lead` twice.
    package let id: String

    package init(program: String, id: String) {
        self.program = program
        self.id = id
    }
}
