// SPDX-License-Identifier: Apache-2.0

/// The reply of KeepHold, with which a program holds the leadership without reading the lease page
/// or `CLOCK_BOOTTIME`.
///
/// Both durations count from the moment at which the program sent the call. They are therefore
/// right on any monotonic clock, however late the reply is read.
package struct KeepHoldReply: Hashable, Sendable, Decodable, JSONWritable {
    package var state: HoldReply.State
    package var epoch: UInt64
    /// When the program must begin to stop, in milliseconds; 0 unless the state is `held`.
    package var workFor: UInt64
    /// When its work must have ended, in milliseconds.
    package var endWithin: UInt64

    package init(
        _ state: HoldReply.State,
        epoch: UInt64,
        workFor: UInt64 = 0,
        endWithin: UInt64 = 0
    ) {
        self.state = state
        self.epoch = epoch
        self.workFor = workFor
        self.endWithin = endWithin
    }

    private enum CodingKeys: String, CodingKey {
        case state, epoch
        case workFor = "work_for_ms"
        case endWithin = "end_within_ms"
    }

    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("state", state.rawValue)
            writer.field("epoch", epoch)
            writer.field("work_for_ms", workFor)
            writer.field("end_within_ms", endWithin)
        }
    }
}
