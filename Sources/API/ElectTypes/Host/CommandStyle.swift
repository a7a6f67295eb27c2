// SPDX-License-Identifier: Apache-2.0

import Synchronization

/// What a recommended command must know about the daemon that it addresses.
package struct CommandStyle: Hashable, Sendable {
    package var instance: Instance
    /// Whether systemd runs the daemon, so that systemctl can control it.
    package var isForService: Bool

    package init(instance: Instance = .default, isForService: Bool = true) {
        self.instance = instance
        self.isForService = isForService
    }

    /// The style of this process, which each program sets before it makes a message.
    ///
    /// It changes only the wording of messages, so no decision of a rule depends on it. `electctl
    /// --all` changes it for each cluster, so do not keep a message with a command in a `static let`.
    package static var current: CommandStyle {
        get { stored.withLock { $0 } }
        set { stored.withLock { $0 = newValue } }
    }

    private static let stored = Mutex(CommandStyle())
}
