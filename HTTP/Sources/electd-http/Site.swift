// SPDX-License-Identifier: Apache-2.0

import ElectClient
import FlyingFox
import Foundation

struct Site: HTTPHandler {
    let lease: LeaseView
    let answers: Answers
    let events: Events
    let names: HostNames

    func handleRequest(_ request: HTTPRequest) async -> HTTPResponse {
        var response = await response(to: request)
        response.headers[.date] = date()
        if request.method == .HEAD, case .httpBody(let body) = response.payload,
            let count = body.count
        {
            response.headers[.contentLength] = String(count)
            response.payload = .httpBody(.init())
        }
        return response
    }

    private func response(to request: HTTPRequest) async -> HTTPResponse {
        guard [.GET, .HEAD, .OPTIONS].contains(request.method) else {
            return HTTPResponse(
                statusCode: .methodNotAllowed,
                headers: [HTTPHeader("Allow"): "GET, HEAD, OPTIONS"] as HTTPHeaders
            )
        }
        let path = ["*", ""].contains(request.path) ? "/" : request.path
        let wantsPage =
            path == "/" && request.method != .OPTIONS
            && request.headers[HTTPHeader("Accept")]?.contains("text/html") == true
        if !wantsPage, let check = Check(path: path) { return answer(check, request) }
        guard names.admit(request) else {
            return failure(
                .misdirectedRequest,
                "unknown name in Host: see --host in electd-http(8)"
            )
        }
        return switch path {
        case "/": page()
        case "/health", "/liveness", "/livez": await answer(.leader, "application/json")
        case "/metrics": await answer(.metrics, "text/plain; version=0.0.4; charset=utf-8")
        case "/api/status": await answer(.status, "application/json")
        case "/api/members": await answer(.members, "application/json")
        case "/api/history": await answer(.history, "application/x-ndjson")
        case "/api/timing": await answer(.timing, "application/json")
        case "/api/links": await answer(.links, "application/json")
        case "/events": stream(for: request)
        default: failure(.notFound, "there is no such path: see electd-http(8)")
        }
    }

    /// The role comes from the lease page, so the response is right even if electd hangs.
    private func answer(_ check: Check, _ request: HTTPRequest) -> HTTPResponse {
        let standing = lease.look().standing
        let isUp = check.succeeds(for: standing.role, member: events.member, query: request.query)
        return HTTPResponse(
            statusCode: isUp ? .ok : .serviceUnavailable,
            headers: headers("application/json"),
            body: Data(standing.json + [0x0A])
        )
    }

    private func stream(for request: HTTPRequest) -> HTTPResponse {
        guard request.method != .OPTIONS else { return HTTPResponse(statusCode: .ok) }
        let body =
            request.method == .GET
            ? events.stream(withLease: request.query.contains { $0.name == "lease" })
            : EventBody(stream: AsyncStream { $0.finish() })
        guard let body else {
            return failure(.serviceUnavailable, "too many readers: raise the limit of open files")
        }
        var headers = headers("text/event-stream")
        headers[.connection] = "close"
        // Otherwise nginx collects events until its buffer is full.
        headers[HTTPHeader("X-Accel-Buffering")] = "no"
        // HTTP/1.0 has no chunks, and FlyingFox then needs a length: one that is never reached.
        return HTTPResponse(
            statusCode: .ok,
            headers: headers,
            body: request.version == .http11 ? .init(from: body) : .init(from: body, count: 1 << 50)
        )
    }

    private func answer(_ question: Question, _ type: String) async -> HTTPResponse {
        switch await answers.answer(to: question) {
        case .success(let bytes):
            return HTTPResponse(
                statusCode: .ok,
                headers: headers(type),
                body: Data(bytes + [0x0A])
            )
        case .failure(let error): return failure(.serviceUnavailable, "\(error)")
        }
    }

    private func failure(_ status: HTTPStatusCode, _ text: String) -> HTTPResponse {
        HTTPResponse(
            statusCode: status,
            headers: headers("text/plain; charset=utf-8"),
            body: Data("\(text)\n".utf8)
        )
    }

    /// Returns the page. Its security policy allows only its own script, by a new nonce each time,
    /// and nothing from other hosts.
    private func page() -> HTTPResponse {
        let nonce = String(UInt64.random(in: .min ... .max), radix: 36)
        let text = String(decoding: PackageResources.page_html, as: UTF8.self)
        var headers = headers("text/html; charset=utf-8")
        headers[HTTPHeader("Content-Security-Policy")] =
            "default-src 'none'; connect-src 'self'; img-src data:; style-src 'nonce-\(nonce)'; "
            + "script-src 'nonce-\(nonce)'; base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'none'"
        return HTTPResponse(
            statusCode: .ok,
            headers: headers,
            body: Data(text.replacingOccurrences(of: "@NONCE@", with: nonce).utf8)
        )
    }

    /// The program never sets a locale, so the names are English.
    private func date() -> String {
        var (now, parts) = (time(nil), tm())
        var text = [UInt8](repeating: 0, count: 32)
        gmtime_r(&now, &parts)
        let length = strftime(&text, 32, "%a, %d %b %Y %T GMT", &parts)
        return String(decoding: text[..<length], as: UTF8.self)
    }

    private func headers(_ type: String) -> HTTPHeaders {
        [
            .contentType: type, .cacheControl: "no-store",
            HTTPHeader("X-Content-Type-Options"): "nosniff",
        ]
    }
}
