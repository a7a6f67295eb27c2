// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import FoundationEssentials

/// The parameters of a call on the socket. Each error names its parameter.
private struct Parameters {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private struct Object: Decodable {
        let fields: KeyedDecodingContainer<Key>
        init(from decoder: any Decoder) throws { fields = try decoder.container(keyedBy: Key.self) }
    }

    private let fields: KeyedDecodingContainer<Key>?

    /// The keys of an object in a reply.
    init(from decoder: any Decoder) throws { fields = try Object(from: decoder).fields }

    /// Parses the parameters, and rejects any that is not in `names`. Otherwise a misspelt
    /// `timeot_ms` would mean "wait forever".
    init(_ message: Data, names: [String]) throws(ControlError) {
        let top: KeyedDecodingContainer<Key>
        do {
            top = try JSONDecoder().decode(Object.self, from: message).fields
            let key = Key(stringValue: "parameters")
            // PHP encodes an empty map as an empty array.
            let isEmptyArray: Bool = (try? top.nestedUnkeyedContainer(forKey: key).isAtEnd) == true
            fields = isEmptyArray ? nil : try top.decodeIfPresent(Object.self, forKey: key)?.fields
        } catch {
            throw .invalidParameter("parameters")
        }
        let misplaced = top.allKeys.filter { isMisplaced($0, in: top, names) }
        if let key = misplaced.map(\.stringValue).min() {
            throw .malformed(
                """
                \(key.quoted) is not a key of a call, and electd would ignore it: put all parameters into an \
                object with the key "parameters"
                """
            )
        }
        let unknown = fields?.allKeys.map(\.stringValue).filter { !names.contains($0) }
        if let first = unknown?.min() { throw .invalidParameter(first) }
    }

    /// Whether a top-level key was probably meant as a parameter, or as the object `parameters`.
    /// Ignoring it is dangerous, because WaitLeader without parameters succeeds on any host.
    /// Unrelated keys, such as `id`, are allowed.
    private func isMisplaced(_ key: Key, in top: KeyedDecodingContainer<Key>, _ names: [String])
        -> Bool
    {
        func isName(_ key: Key) -> Bool { names.contains(key.stringValue.lowercased()) }
        if isName(key) { return fields?.contains(key) != true }
        guard !names.isEmpty, key.stringValue != "parameters" else { return false }
        let inner = (try? top.decode(Object.self, forKey: key).fields.allKeys) ?? []
        guard ["param", "arg"].contains(where: key.stringValue.lowercased().hasPrefix) else {
            // If the call has proper parameters, an unrelated object such as `trace` may contain
            // keys with the same names.
            return fields?.allKeys.isEmpty ?? true
                && inner.contains { isName($0) || $0.stringValue == "parameters" }
        }
        return inner.contains { fields?.contains($0) != true }
            || (try? top.nestedUnkeyedContainer(forKey: key).isAtEnd) == false
            || (try? top.decode(String.self, forKey: key).isEmpty) == false
    }

    /// Returns nil if the parameter is missing or null.
    func optional<Value: Decodable>(
        _ name: String,
        where isValid: (Value) -> Bool = { _ in true }
    ) throws(ControlError) -> Value? {
        let value: Value?
        do { value = try fields?.decodeIfPresent(Value.self, forKey: Key(stringValue: name)) } catch
        {
            throw .invalidParameter(name)
        }
        guard value.map(isValid) ?? true else { throw .invalidParameter(name) }
        return value
    }

    func required<Value: Decodable>(_ name: String) throws(ControlError) -> Value {
        guard let value: Value = try optional(name) else { throw .invalidParameter(name) }
        return value
    }
}

extension Method {
    fileprivate var parameters: [String] {
        let common = ["force", "timeout_ms"]
        return switch self {
        case .getLeader, .getStatus, .watch, .hold, .keepHold, .getInfo: []
        case .holdAddress: ["address"]
        case .setReady: ["name", "ready", "reason", "for_ms"]
        case .listMembers, .getTiming, .getMetrics, .measure: []
        case .getInterfaceDescription: ["interface"]
        case .getHistory: ["limit"]
        case .waitLeader: ["kind", "host", "after_epoch", "min_validity_ms", "timeout_ms"]
        case .transfer: ["to", "timeout_ms"]
        case .rotateKey: ["key", "force"]
        case .addMember: common + ["name", "role"]
        case .removeMember, .drain, .undrain: common + ["name"]
        case .replaceMember: common + ["name", "by"]
        case .setMember: common + ["name", "role", "priority", "addresses", "labels", "label_keys"]
        case .pause: common + ["duration_ms"]
        case .resume: common
        case .set: common + Setting.allCases.map(\.key)
        }
    }
}

func request(_ method: Method, _ message: Data) throws(ControlError) -> Request {
    let given = try Parameters(message, names: method.parameters)
    let timeout: UInt64? = try given.optional("timeout_ms")
    let force: Bool = try given.optional("force") ?? false
    func change(_ change: Change) -> Request {
        .change(ChangeRequest(change, force: force, timeoutMilliseconds: timeout))
    }
    return switch method {
    case .getLeader: .getLeader
    case .getStatus: .getStatus
    case .watch: .watch
    case .hold: .hold
    case .keepHold: .keepHold
    case .holdAddress: try .holdAddress(given.optional("address") { $0.utf8.count <= 64 })
    case .setReady: try .setReady(given.setReady())
    case .getInfo: .getInfo
    case .listMembers: .listMembers
    case .getTiming: .getTiming
    case .getMetrics: .getMetrics
    case .measure: .measure
    case .getInterfaceDescription:
        try .getInterfaceDescription(interface: given.required("interface"))
    case .getHistory: try .getHistory(limit: given.optional("limit"))
    case .waitLeader: try .waitLeader(given.waitLeader(timeout: timeout))
    case .transfer: try .transfer(Transfer(to: given.optional("to"), timeoutMilliseconds: timeout))
    case .rotateKey: try .rotateKey(RotateKey(key: given.clusterKey(), force: force))
    case .addMember:
        try change(.addMember(name: given.required("name"), role: given.optional("role") ?? .voter))
    case .removeMember: try change(.removeMember(name: given.required("name")))
    case .replaceMember:
        try change(.replaceMember(name: given.required("name"), by: given.required("by")))
    case .setMember: try change(.setMember(name: given.required("name"), given.memberSettings()))
    case .drain: try change(.drain(name: given.optional("name")))
    case .undrain: try change(.undrain(name: given.optional("name")))
    case .pause: try change(.pause(milliseconds: given.required("duration_ms")))
    case .resume: change(.resume)
    case .set: try change(.set(given.clusterSettings()))
    }
}

func clusterSettings(from decoder: any Decoder) throws -> ClusterSettings {
    try Parameters(from: decoder).clusterSettings()
}

extension Parameters {
    func setReady() throws(ControlError) -> SetReady {
        SetReady(
            name: try required("name"),
            isReady: try required("ready"),
            reason: try optional("reason"),
            milliseconds: try optional("for_ms") { (1...86_400_000).contains($0) }
        )
    }

    func waitLeader(timeout: UInt64?) throws(ControlError) -> WaitLeader {
        let kind: String = try optional("kind") ?? "any"
        let host: String? = try optional("host")
        let wanted: WaitLeader.Wanted
        switch (kind, host) {
        case ("any", nil): wanted = .anyone
        case ("self", nil): wanted = .thisHost
        case ("not_self", nil): wanted = .anotherHost
        case ("host", let host?): wanted = .host(host)
        case ("any", _), ("self", _), ("not_self", _), ("host", _): throw .invalidParameter("host")
        default: throw .invalidParameter("kind")
        }
        return WaitLeader(
            wanted,
            afterEpoch: try optional("after_epoch") ?? 0,
            minimumValidityMilliseconds: try optional("min_validity_ms") ?? 0,
            timeoutMilliseconds: timeout ?? 0
        )
    }

    func clusterKey() throws(ControlError) -> [UInt8] {
        let text: String = try required("key")
        guard let bytes = Data(base64Encoded: text), bytes.count == 32 else {
            throw .invalidParameter("key")
        }
        return Array(bytes)
    }

    func memberSettings() throws(ControlError) -> MemberSettings {
        var new = MemberSettings()
        new.role = try optional("role")
        new.priority = try optional("priority") { MemberSettings.priorities.contains(Int64($0)) }
        // No host could reach a member without an address.
        new.addresses = try optional("addresses") { !$0.isEmpty }
        new.labels = try optional("labels")
        new.labelKeys = try optional("label_keys") { (keys: [String]) in
            new.labels != nil && (1...32).contains(keys.count)
                && keys.allSatisfy { (1...63).contains($0.utf8.count) }
        }
        return new
    }

    func clusterSettings() throws(ControlError) -> ClusterSettings {
        var new = ClusterSettings()
        for setting in Setting.allCases {
            switch setting.unit {
            case .yesOrNo: new.values[setting] = try optional(setting.key).map { $0 ? 1 : 0 }
            case .admission: new.admission = try optional(setting.key)
            case .milliseconds, .partsPerMillion, .count:
                new.values[setting] = try optional(setting.key, where: setting.allows)
            }
        }
        return new
    }
}
