// SPDX-License-Identifier: Apache-2.0

import Linux

/// Whether `jobs=off` or `Strict=` forbids the job, by the file `blocked` of docs/daemon.adoc.
///
/// Check this before starting work under a new hold. A restarted electd grants every hold at first,
/// because it takes the caller for one whose work is still running.
package func areJobsBlocked(beside socket: String) -> Bool {
    FileSystem.exists(RuntimeFile.blocked.path(beside: socket))
}
