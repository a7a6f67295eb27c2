// SPDX-License-Identifier: Apache-2.0

/// The labels in which members keep their claims to the locks of `electctl lock`.
package enum LockLabel {
    package static let prefix = "electd.lock."
}
