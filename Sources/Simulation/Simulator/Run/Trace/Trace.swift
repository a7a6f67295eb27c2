// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    static let addressConnection: UInt64 = 4
}

/// The events of a run as a hash and, if needed, as text.
///
/// A class, because the text of an event is made from the world that owns the trace.
final class Trace {
    private(set) var hash: UInt64 = 0
    var sink: ((String) -> Void)?

    @inline(__always)
    func record(
        _ moment: Moment,
        _ host: Int,
        _ kind: TraceKind,
        _ detail: UInt64,
        _ text: @autoclosure () -> String
    ) {
        hash =
            MixDigest.stir(hash ^ UInt64(bitPattern: moment))
            &+ (UInt64(truncatingIfNeeded: host) << 56)
        hash = MixDigest.stir(hash ^ (kind.rawValue << 48)) ^ detail
        guard let sink else { return }
        sink(Trace.line(moment, host, text()))
    }

    static func line(_ moment: Moment, _ host: Int, _ text: String) -> String {
        let micro = moment / 1000
        var fraction = String(micro % 1000)
        fraction = String(repeating: "0", count: 3 - fraction.count) + fraction
        var time = "\(micro / 1000).\(fraction)"
        time = String(repeating: " ", count: max(0, 11 - time.count)) + time
        return "\(time)  \(host < 0 ? "--" : "n\(host + 1)")  \(text)"
    }
}
