// SPDX-License-Identifier: Apache-2.0

import Foundation
import NIOCore
import NIOHTTP1

/// The head of a request, with its target parsed. No path needs a body.
struct Request {
    let head: HTTPRequestHead
    let path: String
    let query: [(name: String, value: String)]

    init(_ head: HTTPRequestHead) {
        self.head = head
        // A proxy may send a whole URL. Without this base, `//replica` would name a host.
        var url = URLComponents(string: head.uri.hasPrefix("/") ? "http://-\(head.uri)" : head.uri)
        var path = url?.path ?? head.uri
        if path.hasSuffix("/") { path.removeLast() }
        self.path = ["*", ""].contains(path) ? "/" : path
        // In a query, `+` stands for a space, but URLComponents decodes only the percent signs.
        let form = url?.percentEncodedQuery?.replacingOccurrences(of: "+", with: "%20")
        url?.percentEncodedQuery = form
        query = (url?.queryItems ?? []).map { ($0.name, $0.value ?? "") }
    }
}

struct Response {
    enum Body {
        case bytes(ByteBuffer)
        case events(AsyncStream<ByteBuffer>)
    }

    var status: HTTPResponseStatus
    var headers: HTTPHeaders
    var body: Body

    init(_ status: HTTPResponseStatus = .ok, type: String, _ body: Body) {
        self.status = status
        self.body = body
        headers = [
            "Date": Self.date(), "Content-Type": type, "Cache-Control": "no-store",
            "X-Content-Type-Options": "nosniff",
        ]
    }

    init(_ status: HTTPResponseStatus, because reason: String) {
        self.init(status, type: "text/plain; charset=utf-8", .bytes(.init(string: reason + "\n")))
    }

    /// The program never sets a locale, so the names are English.
    private static func date() -> String {
        var now = time(nil)
        var parts = tm()
        var text = [UInt8](repeating: 0, count: 32)
        gmtime_r(&now, &parts)
        let length = strftime(&text, 32, "%a, %d %b %Y %T GMT", &parts)
        return String(decoding: text[..<length], as: UTF8.self)
    }
}
