// SPDX-License-Identifier: Apache-2.0

/// The result of probing one address of a member from the host that serves the call.
public struct MeasuredAddress: Hashable, Sendable, Decodable, JSONWritable {
    public var address: String
    public var answers: Bool
    /// Whether a full-size probe was answered. If only small ones are, the path's MTU is too small.
    public var answersFullSize: Bool
    /// Whether a datagram has come from this address since the daemon started.
    public var hasAnswered: Bool
    /// How many short probes were sent.
    package var probes: Int?
    /// The share of those probes that packet loss has left without a reply.
    package var lossPercent: Int?

    public init(address: String, answers: Bool, answersFullSize: Bool, hasAnswered: Bool) {
        self.address = address
        self.answers = answers
        self.answersFullSize = answersFullSize
        self.hasAnswered = hasAnswered
    }

    private enum CodingKeys: String, CodingKey {
        case address, answers, probes
        case lossPercent = "loss_percent"
        case answersFullSize = "answers_full_size"
        case hasAnswered = "has_answered"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("address", address)
            writer.field("answers", answers)
            writer.field("answers_full_size", answersFullSize)
            writer.field("has_answered", hasAnswered)
            if let probes { writer.field("probes", probes) }
            if let lossPercent { writer.field("loss_percent", lossPercent) }
        }
    }
}
