// SPDX-License-Identifier: Apache-2.0

/// The phrases by which `electctl doctor` recognises why a host is not ready. The status carries
/// those reasons only as text, also from daemons of other releases, so the wording must stay.
package enum UnreadyPhrase {
    package static let noResult = "no result from 'electctl check'"
    package static let recovering = "it has just recovered"
    package static let moveAfter = "(MoveAfter=)"
}
