// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

extension World {
    /// The time in which a process reacts to an event.
    static let reaction: Moment = 50_000
}

extension Moment {
    static func milliseconds(_ count: Int64) -> Moment { count * 1_000_000 }
    static func seconds(_ count: Int64) -> Moment { milliseconds(count * 1_000) }
    static func minutes(_ count: Int64) -> Moment { seconds(count * 60) }
}

extension Span {
    static let longest = Span(nanoseconds: .max)
}
