// SPDX-License-Identifier: Apache-2.0

// The checks that the setup commands share.

import Config
import StateStore

extension Configuration {
    /// Warns if electd will not listen where the other hosts look for it. Call this after the state
    /// has been written, because the addresses there take precedence over `Address=`.
    func warnOfListenMismatch() {
        let published: [String] = (try? hostState())?.ownAddresses ?? addresses.map(\.description)
        guard let mismatch = ListenMismatch(published: published, self) else { return }
        standardError("warning: \(mismatch.message); \(mismatch.remedy)")
    }
}
