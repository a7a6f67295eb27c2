// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// A request to electd. The cases never change, because applications may switch over them.
public enum Request: Hashable, Sendable {
    case getLeader
    case getStatus
    case waitLeader(WaitLeader)
    /// Returns the status now and after each event.
    case watch
    /// Holds this host's leadership while the connection is open.
    case hold
    case transfer(Transfer)
    /// Returns the newest decrees, at most `limit`, or all if that is nil.
    case getHistory(limit: UInt64?)
    case listMembers
    case getTiming
    case getMetrics
    case measure
    case change(ChangeRequest)
    case rotateKey(RotateKey)
    case getInfo
    case getInterfaceDescription(interface: String)

    public var method: Method {
        switch self {
        case .getLeader: .getLeader
        case .getStatus: .getStatus
        case .waitLeader: .waitLeader
        case .watch: .watch
        case .hold: .hold
        case .transfer: .transfer
        case .getHistory: .getHistory
        case .listMembers: .listMembers
        case .getTiming: .getTiming
        case .getMetrics: .getMetrics
        case .measure: .measure
        case .change(let asked): asked.change.method
        case .rotateKey: .rotateKey
        case .getInfo: .getInfo
        case .getInterfaceDescription: .getInterfaceDescription
        }
    }
}

/// The methods by name. The IDL describes them.
public enum Method: String, CaseIterable, Hashable, Sendable {
    case getLeader = "io.electd.GetLeader"
    case getStatus = "io.electd.GetStatus"
    case waitLeader = "io.electd.WaitLeader"
    case watch = "io.electd.Watch"
    case hold = "io.electd.Hold"
    case transfer = "io.electd.Transfer"
    case getHistory = "io.electd.GetHistory"
    case listMembers = "io.electd.ListMembers"
    case getTiming = "io.electd.GetTiming"
    case getMetrics = "io.electd.GetMetrics"
    case measure = "io.electd.Measure"
    case addMember = "io.electd.AddMember"
    case removeMember = "io.electd.RemoveMember"
    case replaceMember = "io.electd.ReplaceMember"
    case setMember = "io.electd.SetMember"
    case drain = "io.electd.Drain"
    case undrain = "io.electd.Undrain"
    case pause = "io.electd.Pause"
    case resume = "io.electd.Resume"
    case set = "io.electd.Set"
    case rotateKey = "io.electd.RotateKey"
    case getInfo = "org.varlink.service.GetInfo"
    case getInterfaceDescription = "org.varlink.service.GetInterfaceDescription"

    /// Whether it returns a stream and therefore needs `more`.
    public var streams: Bool { self == .watch || self == .hold }
}

extension Change {
    var method: Method {
        switch self {
        case .addMember: .addMember
        case .removeMember: .removeMember
        case .replaceMember: .replaceMember
        case .setMember: .setMember
        case .drain: .drain
        case .undrain: .undrain
        case .pause: .pause
        case .resume: .resume
        case .set: .set
        }
    }
}

public struct Transfer: Hashable, Sendable {
    /// The next leader, or nil for the best candidate.
    public var to: String?
    /// The longest time to wait, in milliseconds; 0 or nil means no limit.
    public var timeoutMilliseconds: UInt64?

    public init(to: String? = nil, timeoutMilliseconds: UInt64? = nil) {
        self.to = to
        self.timeoutMilliseconds = timeoutMilliseconds
    }
}

extension Request: JSONWritable {
    /// Writes the parameters, without those that are nil.
    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            switch self {
            case .getLeader, .getStatus, .watch, .hold, .listMembers, .getTiming, .getMetrics,
                .measure, .getInfo:
                break
            case .getHistory(let limit):
                if let limit { writer.field("limit", limit) }
            case .change(let asked): asked.writeFields(to: &writer)
            case .rotateKey(let asked): asked.writeFields(to: &writer)
            case .waitLeader(let wait): wait.writeFields(to: &writer)
            case .transfer(let transfer):
                if let to = transfer.to { writer.field("to", to) }
                if let timeout = transfer.timeoutMilliseconds {
                    writer.field("timeout_ms", timeout)
                }
            case .getInterfaceDescription(let interface): writer.field("interface", interface)
            }
        }
    }
}

/// Unknown parameters are errors: a misspelled `timeot_ms` must not mean "wait forever".
func request(_ method: Method, _ message: Data) throws(ControlError) -> Request {
    switch method {
    case .getLeader:
        _ = try parameters(NoParameters.self, message)
        return .getLeader
    case .getStatus:
        _ = try parameters(NoParameters.self, message)
        return .getStatus
    case .watch:
        _ = try parameters(NoParameters.self, message)
        return .watch
    case .hold:
        _ = try parameters(NoParameters.self, message)
        return .hold
    case .getInfo:
        _ = try parameters(NoParameters.self, message)
        return .getInfo
    case .getInterfaceDescription:
        let given = try parameters(DescriptionParameters.self, message)
        guard let interface = given.interface else { throw .invalidParameter("interface") }
        return .getInterfaceDescription(interface: interface)
    case .waitLeader:
        return .waitLeader(try parameters(WaitParameters.self, message).request())
    case .getHistory:
        let given = try parameters(HistoryParameters.self, message)
        return .getHistory(limit: try natural(given.limit, "limit"))
    case .listMembers:
        _ = try parameters(NoParameters.self, message)
        return .listMembers
    case .getTiming:
        _ = try parameters(NoParameters.self, message)
        return .getTiming
    case .getMetrics:
        _ = try parameters(NoParameters.self, message)
        return .getMetrics
    case .measure:
        _ = try parameters(NoParameters.self, message)
        return .measure
    case .addMember, .removeMember, .replaceMember, .setMember, .drain, .undrain, .pause, .resume,
        .set:
        return .change(try change(method, message))
    case .rotateKey:
        return .rotateKey(try parameters(RotateKeyParameters.self, message).request())
    case .transfer:
        let given = try parameters(TransferParameters.self, message)
        return .transfer(
            Transfer(
                to: given.to,
                timeoutMilliseconds: try natural(given.timeout_ms, "timeout_ms")
            )
        )
    }
}

protocol Parameters: Decodable {
    static var names: [String] { get }
    init()
}

private struct NoParameters: Parameters {
    static let names: [String] = []
}

private struct DescriptionParameters: Parameters {
    static let names = ["interface"]
    var interface: String?
}

private struct HistoryParameters: Parameters {
    static let names = ["limit"]
    var limit: Int64?
}

private struct TransferParameters: Parameters {
    static let names = ["to", "timeout_ms"]
    var to: String?
    var timeout_ms: Int64?
}

private struct WaitParameters: Parameters {
    static let names = ["kind", "host", "after_epoch", "min_validity_ms", "timeout_ms"]
    var kind: String?
    var host: String?
    var after_epoch: Int64?
    var min_validity_ms: Int64?
    var timeout_ms: Int64?

    func request() throws(ControlError) -> WaitLeader {
        let wanted: WaitLeader.Wanted
        switch (kind ?? "any", host) {
        case ("any", nil): wanted = .anyone
        case ("self", nil): wanted = .thisHost
        case ("not_self", nil): wanted = .anotherHost
        case ("host", let host?): wanted = .host(host)
        case ("any", _), ("self", _), ("not_self", _), ("host", _):
            throw .invalidParameter("host")
        default: throw .invalidParameter("kind")
        }
        return WaitLeader(
            wanted,
            afterEpoch: try natural(after_epoch, "after_epoch") ?? 0,
            minimumValidityMilliseconds: try natural(min_validity_ms, "min_validity_ms") ?? 0,
            timeoutMilliseconds: try natural(timeout_ms, "timeout_ms") ?? 0
        )
    }
}

func natural(_ number: Int64?, _ name: String) throws(ControlError) -> UInt64? {
    guard let number else { return nil }
    if number < 0 { throw .invalidParameter(name) }
    return UInt64(number)
}

struct AnyKey: CodingKey {
    var stringValue: String
    var intValue: Int? { nil }
    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
}

private struct Envelope<Content: Parameters>: Decodable {
    var parameters: Content

    init(from decoder: any Decoder) throws {
        let object = try decoder.container(keyedBy: AnyKey.self)
        let key = AnyKey(stringValue: "parameters")
        guard object.contains(key), try !object.decodeNil(forKey: key) else {
            parameters = Content()
            return
        }
        let fields = try object.nestedContainer(keyedBy: AnyKey.self, forKey: key)
        let unknown = fields.allKeys.map(\.stringValue).filter { !Content.names.contains($0) }
        if let first = unknown.sorted().first { throw ControlError.invalidParameter(first) }
        parameters = try object.decode(Content.self, forKey: key)
    }
}

func parameters<Content: Parameters>(
    _: Content.Type,
    _ message: Data
) throws(ControlError) -> Content {
    do {
        return try JSONDecoder().decode(Envelope<Content>.self, from: message).parameters
    } catch let error as ControlError {
        throw error
    } catch let error as DecodingError {
        throw .invalidParameter(name(error))
    } catch {
        throw .invalidParameter("parameters")
    }
}

private func name(_ error: DecodingError) -> String {
    switch error {
    case .typeMismatch(_, let context), .valueNotFound(_, let context),
        .keyNotFound(_, let context), .dataCorrupted(let context):
        context.codingPath.last?.stringValue ?? "parameters"
    @unknown default: "parameters"
    }
}
