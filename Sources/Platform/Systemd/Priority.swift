// SPDX-License-Identifier: Apache-2.0

/// The level of a message in the journal, numbered as in syslog(3).
package enum Priority: Int {
    case error = 3
    case warning = 4
    case notice = 5
    case info = 6
}
