// SPDX-License-Identifier: Apache-2.0

/// A call on the socket: the request, and how to reply.
package struct Call: Hashable, Sendable {
    package var request: Request
    /// The caller accepts several replies, each but the last marked `continues`.
    package var more: Bool
    /// The caller wants no reply, not even an error.
    package var oneway: Bool

    package init(_ request: Request, more: Bool = false, oneway: Bool = false) {
        self.request = request
        self.more = more
        self.oneway = oneway
    }

    /// The whole Varlink call, including its NUL.
    package func bytes() -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("method", request.method.rawValue)
            writer.field("parameters", request.write)
            if more { writer.field("more", true) }
            if oneway { writer.field("oneway", true) }
        }
        writer.append(0)
        return writer.bytes
    }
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
