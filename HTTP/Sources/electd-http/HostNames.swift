// SPDX-License-Identifier: Apache-2.0

import NIOHTTP1

/// Refuses DNS rebinding: a foreign web page whose name suddenly resolves to this server.
///
/// Such a request comes straight from a browser, with a public name and our own port in `Host`. A
/// proxy that passes its client's `Host` on has another port there, or shows itself in a way that a
/// script cannot imitate.
struct HostNames {
    let port: UInt16
    /// In lower case. Nil allows every name.
    let allowed: [String]?

    func admit(_ request: HTTPRequestHead) -> Bool {
        guard let allowed, let host = request.headers.first(name: "Host")?.lowercased(),
            host.hasSuffix(":\(port)"), request.version == .http1_1,
            !request.headers.contains(name: "Via")
        else { return true }
        let name = host.dropLast(":\(port)".count)
        let isAddress = name.hasPrefix("[") || name.allSatisfy { "0123456789.".contains($0) }
        let isLocal = !name.contains(".") || name.hasSuffix(".localhost")
        return isAddress || isLocal || allowed.contains(String(name))
    }
}
