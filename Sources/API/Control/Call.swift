// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// A call on the socket: the request, and how to reply.
public struct Call: Hashable, Sendable {
    public var request: Request
    /// The caller accepts several replies, each but the last marked `continues`.
    public var more: Bool
    /// The caller wants no reply, not even an error.
    public var oneway: Bool

    public init(_ request: Request, more: Bool = false, oneway: Bool = false) {
        self.request = request
        self.more = more
        self.oneway = oneway
    }

    /// The whole Varlink call, including its NUL.
    public func bytes() -> [UInt8] {
        Self.bytes(of: request.method.rawValue, more: more, oneway: oneway, request.write)
    }

    static func bytes(
        of method: String,
        more: Bool = false,
        oneway: Bool = false,
        _ parameters: (inout JSONWriter) -> Void
    ) -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("method", method)
            writer.field("parameters") { parameters(&$0) }
            if more { writer.field("more", true) }
            if oneway { writer.field("oneway", true) }
        }
        writer.append(0)
        return writer.bytes
    }
}

/// The capacity of the control socket.
package enum SocketLimit {
    /// The maximum number of connected clients. Each costs a file descriptor and 3 KiB.
    package static let connections = 4096
    /// How many file descriptors the daemon needs: for its connections, for 512 addresses of
    /// members, and for its own files.
    package static let openFiles = connections + 512 + 256
}

/// Why a call cannot be served.
public struct CallFault: Error, Hashable, Sendable {
    public var error: ControlError
    /// The caller wants no reply, not even this error.
    public var oneway: Bool
}

extension ControlError {
    /// The message is not a complete Varlink call.
    public static let noCall = ControlError.malformed(
        """
        this is not a Varlink call: send one JSON object such as \
        {"method":"io.electd.GetLeader"} and a NUL byte
        """
    )
}

/// A call of any method that electd serves.
package enum AnyCall {
    case request(Call)
    case setReady(SetReady, oneway: Bool)
    case keepHold(oneway: Bool)
    case holdAddress(HoldAddress, oneway: Bool)
}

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

/// Splits a stream of bytes into messages, which end with a NUL byte.
public struct FrameSplitter {
    /// The longest request. The daemon replies `malformed` to a longer one.
    public static let requestLimit = 65_536
    /// The longest reply: a status of many members is larger than any request.
    public static let replyLimit = 4 << 20

    private var bytes: [UInt8] = []
    private var start = 0
    /// There is no NUL between `start` and this index.
    private var searched = 0
    private let limit: Int

    /// Makes a splitter for messages of at most `limit` bytes, without the NUL.
    public init(limit: Int = FrameSplitter.requestLimit) {
        self.limit = limit
    }

    /// Whether all bytes have been returned as messages.
    public var isEmpty: Bool { start == bytes.count }

    /// The first byte that has not been returned; nil if there is none.
    public var first: UInt8? { isEmpty ? nil : bytes[start] }

    /// Whether the bytes that have not been returned end with `}` and a line break.
    package var endsWithLine: Bool {
        let rest = bytes[start...].reversed()
        return rest.first == UInt8(ascii: "\n")
            && rest.first { !" \t\r\n".utf8.contains($0) } == UInt8(ascii: "}")
    }

    public mutating func append(_ more: ArraySlice<UInt8>) {
        makeRoom()
        bytes.append(contentsOf: more)
    }

    /// Returns the next message without its NUL, or nil if it is not complete. After an error the
    /// stream cannot be used.
    public mutating func next() throws(ControlError) -> [UInt8]? {
        guard let end = bytes[searched...].firstIndex(of: 0) else {
            searched = bytes.count
            if bytes.count - start > limit { throw tooLong }
            return nil
        }
        if end - start > limit { throw tooLong }
        let frame = Array(bytes[start..<end])
        start = end + 1
        searched = start
        return frame
    }

    private var tooLong: ControlError {
        .malformed("a message has more than \(limit) bytes before its NUL; send smaller ones")
    }

    private mutating func makeRoom() {
        if start == bytes.count {
            bytes.removeAll(keepingCapacity: true)
        } else if start > limit / 2 {
            bytes.removeFirst(start)
        } else {
            return
        }
        searched -= start
        start = 0
    }
}

/// A reply, as a client reads it.
public struct Reply<Content: Decodable> {
    public var content: Content
    /// Whether more replies to the same call follow.
    public var continues: Bool

    /// Parses a message without its NUL. Throws the error that electd replied with, or `malformed`.
    public init(_ message: [UInt8]) throws(ControlError) {
        let envelope: VarlinkReply<Content>
        do {
            envelope = try JSONDecoder().decode(VarlinkReply<Content>.self, from: Data(message))
        } catch {
            throw .malformed(
                """
                cannot read the reply of electd, which may be of another release: install the same release \
                of both programs, and run 'systemctl restart electd'
                """
            )
        }
        switch envelope.result {
        case .success(let content): self.content = content
        case .failure(let error): throw error
        }
        continues = envelope.continues
    }
}

/// A Varlink reply, which has either parameters or an error.
private struct VarlinkReply<Content: Decodable>: Decodable {
    var result: Result<Content, ControlError>
    var continues: Bool

    init(from decoder: any Decoder) throws {
        let object = try decoder.container(keyedBy: CodingKeys.self)
        continues = try object.decodeIfPresent(Bool.self, forKey: .continues) ?? false
        if let name = try object.decodeIfPresent(String.self, forKey: .error) {
            let parameters = try object.decodeIfPresent(
                ControlError.Parameters.self,
                forKey: .parameters
            )
            result = .failure(ControlError(name: name, parameters ?? ControlError.Parameters()))
        } else {
            result = .success(try object.decode(Content.self, forKey: .parameters))
        }
    }

    private enum CodingKeys: String, CodingKey {
        case parameters, error, continues
    }
}
