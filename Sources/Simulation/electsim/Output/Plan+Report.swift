// SPDX-License-Identifier: Apache-2.0

import Simulator

// How a failing world is shown to the user.

extension Plan {
    /// How many lines of the trace a report shows; about a screenful.
    private static let tailLength = 50

    /// Runs the world again, and returns the last lines of its trace. The first run has recorded no
    /// trace, because most worlds pass and would not need one.
    func traceTail() -> [String] {
        var tail: [String] = []
        _ = Run(self) { line in
            tail.append(line.description)
            if tail.count > Self.tailLength { tail.removeFirst() }
        }
        return tail
    }

    /// The plan, the end of its trace, the violation, and the commands with which to investigate it.
    func report(of violation: Violation) -> String {
        """
        \(table)

        \(traceTail().joined(separator: "\n"))

        FAILED seed \(seed): \(violation)
          repeat with: \(command()) --trace
          make it smaller with: \(command("shrink"))

        """
    }
}
