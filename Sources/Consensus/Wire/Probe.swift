// SPDX-License-Identifier: Apache-2.0

public import Election
public import Paxos

// Measurements for `electctl doctor`: round trips and the speed of clocks.
//
//      doctor's host ── Probe (prompts) ──▶ each member        each member probes all others
//                    ◀── ProbeReply ──────                     and reports the results next time

/// An echo request that measures the round trip to a member.
public struct Probe: Hashable, Sendable {
    /// The send time on the sender's clock, which the reply echoes unchanged.
    public var sentAt: Instant
    /// Whether the receiver measures its round trips to all other members too.
    public var requestsMeasurement: Bool

    public init(sentAt: Instant, requestsMeasurement: Bool) {
        self.sentAt = sentAt
        self.requestsMeasurement = requestsMeasurement
    }
}

/// The answer to a `Probe`, with the member's clock, release and own measurements.
public struct ProbeReply: Hashable, Sendable {
    /// `sentAt` of the probe.
    public var sentAt: Instant
    public var clock: Instant
    public var release: String
    /// The shortest recent round trips from the replying host to other members.
    public var trips: [Trip]
    /// The newest slot on the disk of the replying host.
    public var durableSlot: Slot?
    /// Whether the replying voter has just written to its disk; nil from an observer.
    public var canWrite: Bool?

    public struct Trip: Hashable, Sendable {
        public var node: NodeID
        public var span: TimeSpan

        public init(node: NodeID, span: TimeSpan) {
            self.node = node
            self.span = span
        }
    }

    /// The maximum length of `release`, in bytes.
    public static let releaseLimit = 63

    public init(sentAt: Instant, clock: Instant, release: String, trips: [Trip]) {
        self.sentAt = sentAt
        self.clock = clock
        self.release = release
        self.trips = trips
    }
}

/// The wire codes of probes. They must never change, or collide with those of `MessageKind`.
enum ProbeKind: UInt8 {
    case probe = 17
    case probeReply = 18
}

extension Probe {
    public var encoded: [UInt8] { encoded(padding: nil) }

    /// Returns the probe with this length, to test whether a network path carries large datagrams.
    public func encoded(length: Int) -> [UInt8] {
        encoded(padding: length - encoded(padding: 0).count)
    }

    private func encoded(padding: Int?) -> [UInt8] {
        encodeMessage(.probe) { row in
            row.put(Tag.sentAt, sentAt)
            row.put(Tag.prompts, requestsMeasurement)
            if let padding { row.put(Tag.padding, [UInt8](repeating: 0, count: padding)) }
        }
    }

    init(from row: inout FieldReader) throws(FieldError) {
        sentAt = try row.required(Tag.sentAt).instant()
        requestsMeasurement = try row.required(Tag.prompts).flag()
    }
}

extension ProbeReply {
    public var encoded: [UInt8] {
        invariant(trips.count <= ClusterState.memberLimit, "\(trips.count) trips")
        return encodeMessage(.probeReply) { row in
            row.put(Tag.sentAt, sentAt)
            if let durableSlot { row.put(Tag.durableSlot, number: durableSlot) }
            row.put(Tag.clock, clock)
            row.put(Tag.release, release)
            for trip in trips {
                row.put(Tag.trip, number: UInt64(max(0, trip.span.nanoseconds)), of: trip.node)
            }
            if let canWrite { row.put(Tag.canWrite, canWrite) }
        }
    }

    init(from row: inout FieldReader) throws(FieldError) {
        sentAt = try row.required(Tag.sentAt).instant()
        durableSlot = try row.optional(Tag.durableSlot)?.boundedNumber()
        clock = try row.required(Tag.clock).instant()
        release = try row.optional(Tag.release)?.text(atMost: Self.releaseLimit) ?? ""
        trips = try row.list(Tag.trip, atMost: ClusterState.memberLimit, Field.trip)
        canWrite = try row.optional(Tag.canWrite)?.flag()
    }
}

extension Field {
    fileprivate func trip() throws(FieldError) -> ProbeReply.Trip {
        let (number, node) = try numberOfNode()
        return ProbeReply.Trip(node: node, span: TimeSpan(nanoseconds: Int64(number)))
    }
}

private func encodeMessage(_ kind: ProbeKind, _ fields: (inout FieldWriter) -> Void) -> [UInt8] {
    // Use the oldest version, which every peer understands.
    var writer = FieldWriter(after: [ProtocolVersion.supported.lowerBound], capacity: 64)
    writer.put(kind.rawValue, fields)
    return writer.bytes
}
