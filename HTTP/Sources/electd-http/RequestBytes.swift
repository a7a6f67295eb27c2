// SPDX-License-Identifier: Apache-2.0

import NIOCore
import NIOHTTP1

/// Passes the bytes of requests to the parser, and rejects a request that is too long. The parser's
/// own limits ignore blanks and bodies.
final class RequestBytes: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    static let limit = 16 << 10

    private var count = 0
    private var previous: UInt8 = 0

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard count <= Self.limit else { return }
        let input = unwrapInboundIn(data)
        count += input.readableBytes
        if count > Self.limit { return context.fireErrorCaught(HTTPParserError.headerOverflow) }
        // Scripts often end lines without CR (RFC 9112, section 2.2), which the parser rejects.
        var output: [UInt8] = []
        for byte in input.readableBytesView {
            if byte == 0x0A, previous != 0x0D { output.append(0x0D) }
            output.append(byte)
            previous = byte
        }
        context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: output)))
    }

    /// Returns the number of bytes that were read since the end of the last request.
    func endRequest() -> Int {
        defer { if count <= Self.limit { count = 0 } }
        return count
    }
}
