// SPDX-License-Identifier: Apache-2.0

// Helpers that `electctl run`, `lock` and `sandbox` share for running the user's command.

import Glibc
import Linux

/// The last `count` arguments as bytes, because a `String` replaces those that are not UTF-8.
func rawCommandArguments(count: Int) -> [[CChar]] {
    Array(CurrentProcess.rawArguments.suffix(count))
}

/// Ends this process by a signal that it has intercepted. An exit status would not do: bash
/// continues a script after Ctrl-C unless its child has died of SIGINT.
func die(of number: Int32) -> Never {
    Signals.raiseWithDefaultAction(number)
    Signals.unblockAll()
    // This is reached as PID 1 of a container, which its own signals do not kill.
    exit(128 + number)
}
