// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectClient
import ElectTypes

extension LocalDaemon {
    /// Replaces or removes the claims with these keys, and returns when this host has the newest
    /// decree. That also holds without any keys, and then costs no decree.
    ///
    /// Only a leader with a full queue postpones a change of labels, so a temporary refusal is thrown
    /// as `busy`.
    func changeClaims(
        _ keys: [String],
        to labels: [Labels.Pair] = [],
        on host: String
    ) throws(ClientError) {
        var settings = MemberSettings()
        settings.labels = Labels(labels)
        settings.labelKeys = keys.isEmpty ? [LockLabel.prefix] : keys
        try change(reportsDelay: false) { electd, timeout throws(ClientError) in
            do throws(ClientError) {
                _ = try electd.make(.setMember(name: host, settings), timeout: timeout)
            } catch .answered(.refused(let reason)) where electd.isRefusalTemporary {
                throw .answered(.busy(reason))
            }
        }
    }
}
