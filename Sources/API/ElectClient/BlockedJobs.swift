// SPDX-License-Identifier: Apache-2.0

import Linux

/// Whether `jobs=off` or `Strict=` forbids the job, as the file `blocked` shows (FILES in electd(8)).
///
/// COMPAT(0.9.3): callers also check this before they start work under a new hold, because a restarted
/// daemon of that release grants every hold at first.
package func areJobsBlocked(beside socket: String) -> Bool {
    FileSystem.exists(RuntimeFile.blocked.path(beside: socket))
}
