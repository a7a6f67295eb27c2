// SPDX-License-Identifier: Apache-2.0

// Helpers that `electctl run`, `lock` and `sandbox` share for running the user's command.

package import ArgumentParser
import Glibc
import Linux

/// A command that runs a command of the user.
package protocol WrapperCommand: ParsableCommand {
    var command: [String] { get set }
}

/// The last `count` arguments as bytes, because a `String` replaces those that are not UTF-8.
package func rawCommandArguments(count: Int) -> [[CChar]] {
    Array(CurrentProcess.rawArguments.suffix(count))
}

/// Ends this process by a signal that it has intercepted. An exit status would not do: bash
/// continues a script after Ctrl-C unless its child has died of SIGINT.
package func die(of number: Int32) -> Never {
    Signals.raiseWithDefaultAction(number)
    Signals.unblockAll()
    // This is reached as PID 1 of a container, which its own signals do not kill.
    exit(128 + number)
}

/// The program that has started electctl.
package enum Caller {
    /// The variables that select a cluster, as the caller has set them. In a program that gets them,
    /// `ok-to-stop` covers the whole host, and not only the cluster that an option has selected.
    /// They are read at the first use, so use them once before you change the environment.
    package static let variables: [(name: String, value: String?)] =
        ["ELECTD_INSTANCE", "ELECTD_SOCKET"].map { ($0, ProcessEnvironment[$0]) }
}
