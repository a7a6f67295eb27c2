// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// Parses calls. Use one decoder for each connection.
///
/// Clients ask for the leader again and again with the same bytes. So the decoder keeps the last
/// message and its call, and does not parse an equal message again.
package struct CallDecoder {
    private var lastMessage: [UInt8] = []
    private var lastCall: Call?
    /// The number of messages that were parsed.
    package private(set) var parsed = 0

    package init() {}

    /// Parses a message without its NUL. Close the connection after the error `malformed`.
    package mutating func decode(_ message: [UInt8]) throws(CallFault) -> Call {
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

private func parse(_ message: [UInt8]) throws(CallFault) -> Call {
    let data = Data(message)
    let head: Head
    do {
        head = try JSONDecoder().decode(Head.self, from: data)
    } catch {
        throw CallFault(error: .noCall, oneway: false)
    }
    let oneway = head.oneway ?? false
    do {
        let method = try findMethod(head)
        return Call(try request(method, data), more: head.more ?? false, oneway: oneway)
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
