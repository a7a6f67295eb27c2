// SPDX-License-Identifier: Apache-2.0

import Election

/// One line of a trace, with the time in milliseconds, the host, and what has happened:
///
///        1228.609  n2  KILLED
package struct TraceLine: Sendable, CustomStringConvertible {
    /// What a line is about, which decides whether an excerpt keeps it.
    package enum Topic: Equatable, Sendable, BitwiseCopyable {
        case violation
        case fault(InjectedFault)
        /// Something that a host does, or that happens to it.
        case action
        case paxosMessage
        /// Heartbeats, renewals, writes and lost packets.
        case routine
    }

    private static let timeWidth = 11

    package let topic: Topic
    package let description: String

    package init(topic: Topic, description: String) {
        self.topic = topic
        self.description = description
    }

    init(at moment: Moment, on host: Int?, topic: Topic, message: String) {
        let microseconds = moment.elapsed.wholeMicroseconds
        let fraction = "\(microseconds % 1000)".rightAligned(width: 3, filler: "0")
        let time = "\(microseconds / 1000).\(fraction)".rightAligned(width: Self.timeWidth)
        let columns = [time, host.map(hostLabel) ?? "--", message]
        self.init(topic: topic, description: columns.joined(separator: "  "))
    }

    /// The fault that this line announces, if it does.
    package var fault: InjectedFault? { if case .fault(let fault) = topic { fault } else { nil } }
}
