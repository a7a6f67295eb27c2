// SPDX-License-Identifier: Apache-2.0

import ElectClient
import Foundation
import NIOCore
import NIOHTTP1

/// The response for each path.
struct Site {
    let lease: LeaseView
    let answers: Answers
    let events: Events
    let names: HostNames

    private static let methods: [HTTPMethod] = [.GET, .HEAD, .OPTIONS]

    /// Returns the response if the request is a health check. It waits for nothing, and the role
    /// comes from the lease page, so the response is right even if electd hangs.
    func check(_ request: Request) -> Response? {
        let method = request.head.method
        let wantsPage =
            request.path == "/" && method != .OPTIONS
            && request.head.headers["Accept"].contains { $0.contains("text/html") }
        guard Self.methods.contains(method), !wantsPage, let check = Check(path: request.path)
        else { return nil }
        let standing = lease.look().standing
        let isUp = check.succeeds(
            request,
            role: standing.role,
            isBlocked: lease.isBlocked,
            status: events.status
        )
        let body = ByteBuffer(bytes: standing.json + [0x0A])
        return Response(isUp ? .ok : .serviceUnavailable, type: "application/json", .bytes(body))
    }

    /// Returns the response to any other request.
    func response(to request: Request) async -> Response {
        guard Self.methods.contains(request.head.method) else {
            var response = Response(.methodNotAllowed, because: "electd-http changes nothing")
            response.headers.add(name: "Allow", value: "GET, HEAD, OPTIONS")
            return response
        }
        guard names.admit(request.head) else {
            let reason = "unknown name in Host: see --host in electd-http(8)"
            return Response(.misdirectedRequest, because: reason)
        }
        return switch request.path {
        case "/": page()
        case "/health", "/liveness", "/livez": await answer(.leader, "application/json")
        case "/metrics": await answer(.metrics, "text/plain; version=0.0.4; charset=utf-8")
        case "/api/status": await answer(.status, "application/json")
        case "/api/members": await answer(.members, "application/json")
        case "/api/history": await answer(.history, "application/x-ndjson")
        case "/api/timing": await answer(.timing, "application/json")
        case "/api/links": await answer(.links, "application/json")
        case "/events": stream(for: request)
        default: Response(.notFound, because: "there is no such path: see electd-http(8)")
        }
    }

    private func stream(for request: Request) -> Response {
        let type = "text/event-stream"
        let method = request.head.method
        guard method != .OPTIONS else { return Response(type: type, .bytes(ByteBuffer())) }
        let chunks =
            method == .GET
            ? events.stream(withLease: request.query.contains { $0.name == "lease" })
            : AsyncStream { $0.finish() }
        guard let chunks else {
            let reason = "too many readers: raise the limit of open files"
            return Response(.serviceUnavailable, because: reason)
        }
        var response = Response(type: type, .events(chunks))
        // Otherwise nginx collects events until its buffer is full.
        response.headers.add(name: "X-Accel-Buffering", value: "no")
        return response
    }

    private func answer(_ question: Question, _ type: String) async -> Response {
        switch await answers.answer(to: question) {
        case .success(let bytes): Response(type: type, .bytes(bytes))
        case .failure(let error): Response(.serviceUnavailable, because: "\(error)")
        }
    }

    /// Returns the page. Its security policy allows only its own script, by a new nonce each time,
    /// and nothing from other hosts.
    private func page() -> Response {
        let nonce = String(UInt64.random(in: .min ... .max), radix: 36)
        let text = String(decoding: PackageResources.page_html, as: UTF8.self)
        let body = ByteBuffer(string: text.replacingOccurrences(of: "@NONCE@", with: nonce))
        var response = Response(type: "text/html; charset=utf-8", .bytes(body))
        response.headers.add(
            name: "Content-Security-Policy",
            value: """
                default-src 'none'; connect-src 'self'; img-src data:; style-src 'nonce-\(nonce)'; \
                script-src 'nonce-\(nonce)'; base-uri 'none'; form-action 'none'; \
                frame-ancestors 'none'
                """
        )
        return response
    }
}
