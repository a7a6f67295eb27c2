// SPDX-License-Identifier: Apache-2.0

import CSystemd
import Glibc

/// Whether the user has logged out of the session with this ID, although it may still have processes
/// (sd_session_get_state(3)). This is false for a session that logind does not know.
package func isSessionClosing(_ id: String) -> Bool {
    var state: UnsafeMutablePointer<CChar>?
    guard unsafe sd_session_get_state(id, &state) >= 0, let text = unsafe state else {
        return false
    }
    defer { unsafe free(text) }
    return unsafe String(cString: text) == "closing"
}
