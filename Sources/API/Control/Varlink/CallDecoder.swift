// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// Parses calls. Use one decoder for each connection.
///
/// Clients ask for the leader again and again with the same bytes. So the decoder keeps the last
/// message and its call, and does not parse an equal message again.
public struct CallDecoder {
    private var lastMessage: [UInt8] = []
    private var lastCall: AnyCall?
    /// The number of messages that were parsed.
    public private(set) var parsed = 0

    public init() {}

    /// Parses a message without its NUL. Close the connection after the error `malformed`.
    public mutating func decode(_ message: [UInt8]) throws(CallFault) -> Call {
        switch try decodeAny(message) {
        case .request(let call): return call
        case .setReady(_, let oneway):
            throw CallFault(error: .methodNotFound(SetReady.method), oneway: oneway)
        case .keepHold(let oneway):
            throw CallFault(error: .methodNotFound(KeepHoldReply.method), oneway: oneway)
        case .holdAddress(_, let oneway):
            throw CallFault(error: .methodNotFound(HoldAddress.method), oneway: oneway)
        }
    }

    package mutating func decodeAny(_ message: [UInt8]) throws(CallFault) -> AnyCall {
        if let lastCall, message == lastMessage { return lastCall }
        parsed += 1
        let call = try parse(message)
        lastMessage = message
        lastCall = call
        return call
    }
}

/// The fields of a Varlink call other than its parameters.
private struct Head: Decodable {
    var method: String
    var more: Bool?
    var oneway: Bool?
    var upgrade: Bool?
}

private func parse(_ message: [UInt8]) throws(CallFault) -> AnyCall {
    let data = Data(message)
    let head: Head
    do {
        head = try JSONDecoder().decode(Head.self, from: data)
    } catch {
        throw CallFault(error: .noCall, oneway: false)
    }
    let oneway = head.oneway ?? false
    do {
        if head.method == SetReady.method {
            return .setReady(try SetReady(parsing: data), oneway: oneway)
        }
        if head.method == KeepHoldReply.method {
            try demandNoParameters(in: data)
            return .keepHold(oneway: oneway)
        }
        if head.method == HoldAddress.method {
            return .holdAddress(try HoldAddress(parsing: data), oneway: oneway)
        }
        let method = try findMethod(head)
        return .request(Call(try request(method, data), more: head.more ?? false, oneway: oneway))
    } catch {
        throw CallFault(error: error, oneway: oneway)
    }
}

private func findMethod(_ head: Head) throws(ControlError) -> Method {
    guard let method = Method(rawValue: head.method) else {
        let dot = head.method.lastIndex(of: ".") ?? head.method.endIndex
        let interface = String(head.method[..<dot])
        throw Interface(rawValue: interface) == nil
            ? .interfaceNotFound(interface) : .methodNotFound(head.method)
    }
    if head.upgrade ?? false { throw .invalidParameter("upgrade") }
    if method.streams && !(head.more ?? false) { throw .expectedMore }
    return method
}
