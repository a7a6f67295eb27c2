// SPDX-License-Identifier: Apache-2.0

import NIOCore
import NIOHTTP1

/// Serves one connection. The next request is read only when the kernel has taken the last response,
/// so a client that does not read costs the memory of one response.
final class Client: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart

    /// The time from one request to the end of the next. It is longer than the minute between two
    /// scrapes or checks that use one connection.
    private static let patience = TimeAmount.seconds(75)
    /// Otherwise a client that sends requests without waiting for responses could occupy the loop.
    private static let pipelinePause = TimeAmount.milliseconds(50)

    private let site: Site
    private let connections: Connections
    private let bytes: RequestBytes
    private var head: HTTPRequestHead?
    private var isPipelined = false
    /// Whether the kernel does not have the whole response to the last request yet.
    private var isResponding = false
    private var inputHasEnded = false
    private var timeout: Scheduled<Void>?

    private init(_ site: Site, _ connections: Connections, _ bytes: RequestBytes) {
        self.site = site
        self.connections = connections
        self.bytes = bytes
    }

    static func serve(_ channel: any Channel, with site: Site, among all: Connections) throws {
        let pipeline = channel.pipeline.syncOperations
        let bytes = RequestBytes()
        try pipeline.addHandler(bytes)
        try pipeline.configureHTTPServerPipeline(withErrorHandling: false)
        try pipeline.addHandler(Client(site, all, bytes))
    }

    func channelActive(context: ChannelHandlerContext) { watch(context.channel) }

    func channelInactive(context: ChannelHandlerContext) { stopWatching(context.channel) }

    private func watch(_ channel: any Channel) {
        timeout?.cancel()
        timeout = channel.eventLoop.scheduleTask(in: Self.patience) { channel.close(promise: nil) }
        connections.register(channel)
    }

    private func stopWatching(_ channel: any Channel) {
        timeout?.cancel()
        connections.forget(channel)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let channel = context.channel
        switch unwrapInboundIn(data) {
        case .head(let head): self.head = head
        case .body: break
        case .end:
            guard let head = head.take(), channel.isActive else { return }
            isResponding = true
            isPipelined = bytes.endRequest() == 0
            watch(channel)
            let request = Request(head)
            if let response = site.check(request) { return send(response, to: head, on: channel) }
            channel.eventLoop.makeFutureWithTask { [site] in await site.response(to: request) }
                .assumeIsolated().whenSuccess { self.send($0, to: head, on: channel) }
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case ChannelEvent.inputClosed = event else { return }
        inputHasEnded = true
        if !isResponding { context.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? HTTPParserError else { return context.close(promise: nil) }
        let response =
            error == .headerOverflow
            ? Response(.requestHeaderFieldsTooLarge, because: "the request is too long")
            : Response(.badRequest, because: "this is not an HTTP request: \(error)")
        var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/")
        head.headers.add(name: "Connection", value: "close")
        send(response, to: head, on: context.channel)
    }

    private func send(_ response: Response, to request: HTTPRequestHead, on channel: any Channel) {
        var head = HTTPResponseHead(
            version: request.version,
            status: response.status,
            headers: response.headers
        )
        switch response.body {
        case .bytes(let content):
            // `RequestBytes` may have changed the length of a body.
            let hasBody = ["Content-Length", "Transfer-Encoding"].contains {
                request.headers[$0].contains { $0 != "0" }
            }
            // The parser reads nothing after a request for another protocol.
            let upgrades = request.method == .CONNECT || request.headers.contains(name: "Upgrade")
            let stays = request.isKeepAlive && !hasBody && !upgrades
            let pause = isPipelined ? Self.pipelinePause : .zero
            head.headers.add(name: "Content-Length", value: String(content.readableBytes))
            head.headers.add(name: "Connection", value: stays ? "keep-alive" : "close")
            let headWrite = channel.write(HTTPServerResponsePart.head(head))
            let body = IOData.byteBuffer(request.method == .HEAD ? ByteBuffer() : content)
            let bodyWrite = channel.writeAndFlush(HTTPServerResponsePart.body(body))
            // In a response to HEAD or CONNECT, SwiftNIO may refuse the body, even an empty one.
            // It does so at once, so only the head tells when the kernel has taken that response.
            headWrite.flatMap { bodyWrite }.assumeIsolated().whenComplete { _ in
                self.isResponding = false
                guard stays, !self.inputHasEnded else { return channel.close(promise: nil) }
                // The client has its whole response. The end only lets its next request in.
                channel.eventLoop.scheduleTask(in: pause) {
                    channel.writeAndFlush(HTTPServerResponsePart.end(nil), promise: nil)
                }
            }
        case .events(let chunks):
            stopWatching(channel)
            head.headers.add(name: "Connection", value: "close")
            channel.writeAndFlush(HTTPServerResponsePart.head(head), promise: nil)
            Self.stream(chunks, on: channel)
        }
    }

    /// A reader that no longer reads is closed when the buffers of the kernel and the channel are
    /// full. It can connect again, and then gets the current state.
    private static func stream(_ chunks: AsyncStream<ByteBuffer>, on channel: any Channel) {
        let task = Task {
            for await chunk in chunks {
                guard channel.isWritable else { break }
                let part = HTTPServerResponsePart.body(.byteBuffer(chunk))
                channel.writeAndFlush(part, promise: nil)
            }
            channel.close(promise: nil)
        }
        channel.closeFuture.whenComplete { _ in task.cancel() }
    }
}
