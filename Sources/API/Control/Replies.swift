// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials
import Glibc

/// The reply of GetStatus.
public struct StatusReply: Hashable, Sendable, Decodable, JSONWritable {
    public var status: Status

    public init(status: Status) { self.status = status }

    public func write(to writer: inout JSONWriter) {
        writer.object { $0.field("status") { status.write(to: &$0) } }
    }
}

/// A reply of Watch: an event, and the status after it.
public struct WatchReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The kind of the first reply.
    public static let snapshot = "snapshot"

    /// The number of the event; in a snapshot, of the newest event. It grows by one each time.
    public var sequence: UInt64
    /// A stable code for the event, or `snapshot`.
    public var kind: String
    /// A stable code for the reason.
    public var cause: String
    /// The event's line in the journal.
    public var text: String
    /// The status after the event.
    public var status: Status

    public init(sequence: UInt64, kind: String, cause: String, text: String, status: Status) {
        self.sequence = sequence
        self.kind = kind
        self.cause = cause
        self.text = text
        self.status = status
    }

    private enum CodingKeys: String, CodingKey {
        case kind, cause, text, status
        case sequence = "seq"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("seq", sequence)
            writer.field("kind", kind)
            writer.field("cause", cause)
            writer.field("text", text)
            writer.field("status") { status.write(to: &$0) }
        }
    }
}

/// The reply of GetMetrics.
public struct MetricsReply: Hashable, Sendable, Decodable, JSONWritable {
    /// All metrics in the text format of Prometheus.
    public var text: String

    public init(text: String) { self.text = text }

    public func write(to writer: inout JSONWriter) {
        writer.object { $0.field("text", text) }
    }
}

/// The reply of Transfer, when the new leader is decided.
public struct TransferReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The previous leader.
    public var from: String
    /// The new leader.
    public var to: String
    /// The new leader's epoch.
    public var epoch: UInt64

    public init(from: String, to: String, epoch: UInt64) {
        self.from = from
        self.to = to
        self.epoch = epoch
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("from", from)
            writer.field("to", to)
            writer.field("epoch", epoch)
        }
    }
}

/// The reply of Varlink's GetInfo.
public struct ServiceInfo: Hashable, Sendable, Decodable, JSONWritable {
    public var vendor: String
    public var product: String
    public var version: String
    public var url: String
    public var interfaces: [String]

    public init(version: String = Release.version) {
        vendor = "The electd authors"
        product = "electd"
        self.version = version
        url = "man:electd(8)"
        interfaces = Interface.allCases.map(\.rawValue)
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("vendor", vendor)
            writer.field("product", product)
            writer.field("version", version)
            writer.field("url", url)
            writer.field("interfaces", interfaces)
        }
    }
}

/// The Varlink interfaces that electd serves.
public enum Interface: String, CaseIterable, Hashable, Sendable {
    case electd = "io.electd"
    /// The interface that every Varlink service has.
    case service = "org.varlink.service"

    public var description: String {
        switch self {
        case .electd: String(decoding: PackageResources.io_electd_varlink, as: UTF8.self)
        case .service: String(decoding: PackageResources.org_varlink_service_varlink, as: UTF8.self)
        }
    }
}

/// The reply of Varlink's GetInterfaceDescription.
public struct InterfaceDescription: Hashable, Sendable, Decodable, JSONWritable {
    public var description: String

    public init(_ interface: Interface) { description = interface.description }

    public func write(to writer: inout JSONWriter) {
        writer.object { $0.field("description", description) }
    }
}

/// A decree in this host's history.
public struct HistoryEntry: Hashable, Sendable, Decodable {
    /// When this host learned it, for people: `2026-11-21T01:20:01Z`.
    public var time: String
    public var decree: UInt64
    public var epoch: UInt64
    public var leader: String
    /// The difference from the previous known decree.
    public var change: String
    /// A stable code for the reason.
    public var cause: String
    /// The member where an operator asked for the change; empty if it was automatic.
    public var askedBy: String
    /// Why the leader has changed, if `cause` does not say it all: `priority`.
    public var reason: String?
    /// True if this host was away when the decree was made, so that `time` may be much too late.
    package var wasLearnedLate: Bool?

    public init(
        time: String,
        decree: UInt64,
        epoch: UInt64,
        leader: String,
        change: String,
        cause: String,
        askedBy: String
    ) {
        self.time = time
        self.decree = decree
        self.epoch = epoch
        self.leader = leader
        self.change = change
        self.cause = cause
        self.askedBy = askedBy
    }

    /// Parses a line of the file. Returns nil if the line is damaged.
    public init?(line: some Sequence<UInt8>) {
        guard let entry = try? JSONDecoder().decode(HistoryEntry.self, from: Data(line)) else {
            return nil
        }
        self = entry
    }

    private enum CodingKeys: String, CodingKey {
        case time, decree, epoch, leader, change, cause, reason
        case askedBy = "asked_by"
        case wasLearnedLate = "learned_late"
    }
}

extension HistoryEntry: JSONWritable {
    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("time", time)
            writer.field("decree", decree)
            writer.field("epoch", epoch)
            writer.field("leader", leader)
            writer.field("change", change)
            writer.field("cause", cause)
            writer.field("asked_by", askedBy)
            if let reason { writer.field("reason", reason) }
            if let wasLearnedLate { writer.field("learned_late", wasLearnedLate) }
        }
    }
}

extension HistoryEntry {
    package var changeWithReason: String { change + (reason.map { " (\($0))" } ?? "") }
}

/// The reply of GetHistory.
public struct HistoryReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The entries, the oldest first.
    public var entries: [HistoryEntry]

    public init(entries: [HistoryEntry]) { self.entries = entries }

    /// Returns a whole Varlink reply of entries that are JSON already, including its NUL.
    public static func reply(of entries: some Sequence<[UInt8]>) -> [UInt8] {
        var bytes = Array(#"{"parameters":{"entries":["#.utf8)
        bytes += entries.joined(separator: [UInt8(ascii: ",")])
        return bytes + Array("]}}\0".utf8)
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("entries", entries)
        }
    }
}

/// The request of RotateKey: a new cluster key for this host.
public struct RotateKey: Hashable, Sendable, CustomStringConvertible {
    /// The new key, 32 bytes.
    public var key: [UInt8]
    /// Also drop the old key if members that are down do not have the new one.
    public var force: Bool

    public init(key: [UInt8], force: Bool = false) {
        self.key = key
        self.force = force
    }

    /// Hides the key, because printed text ends up in logs.
    public var description: String { "RotateKey" }

    func writeFields(to writer: inout JSONWriter) {
        writer.field("key", Data(key).base64EncodedString())
        if force { writer.field("force", true) }
    }
}

/// The reply of RotateKey.
public struct RotateKeyReply: Hashable, Sendable, Decodable, JSONWritable {
    /// Whether a change of the key is in progress or ended with this call. If not, all members have
    /// this key.
    public var isChange: Bool
    /// The members that do not have the new key yet. When it is empty, the old key is no longer
    /// valid.
    public var without: [String]

    public init(isChange: Bool, without: [String]) {
        self.isChange = isChange
        self.without = without
    }

    private enum CodingKeys: String, CodingKey {
        case isChange = "is_change"
        case without
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("is_change", isChange)
            writer.field("without", without)
        }
    }
}

/// Returns a Unix time for people, in the form of RFC 3339: `2026-11-21T01:20:01Z`.
public func timestamp(unixSeconds seconds: Int) -> String {
    var time = seconds
    var parts = unsafe tm()
    guard unsafe gmtime_r(&time, &parts) != nil else { return "" }
    var text = [UInt8](repeating: 0, count: 32)
    let count = unsafe strftime(&text, text.count, "%04Y-%m-%dT%H:%M:%SZ", &parts)
    return String(decoding: text[..<count], as: UTF8.self)
}

/// The inverse of `timestamp(unixSeconds:)`; nil for any other text.
package func unixSeconds(timestamp text: String) -> Int? {
    let numbers = text.split { !$0.isNumber }.compactMap { Int32($0) }
    guard numbers.count == 6 else { return nil }
    var parts = unsafe tm()
    unsafe parts.tm_year = numbers[0] - 1900
    unsafe parts.tm_mon = numbers[1] - 1
    unsafe parts.tm_mday = numbers[2]
    unsafe parts.tm_hour = numbers[3]
    unsafe parts.tm_min = numbers[4]
    unsafe parts.tm_sec = numbers[5]
    return unsafe timegm(&parts)
}
