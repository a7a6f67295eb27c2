// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import Linux

/// An address and a port as an operator writes them: `10.0.0.1:7377`, `[fd00::1]:7377`,
/// `db1.example`.
///
/// Names are not resolved here, because that can take seconds, and the address of a name can
/// change. The default port is 7377.
public struct Endpoint: Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Hashable, Sendable {
        case ipv4
        /// An IPv6 address, perhaps with a zone such as `%eth0`.
        case ipv6
        case name
    }

    public static let defaultPort: UInt16 = 7377

    /// The DNS name or IP address. An IPv6 address has no brackets here.
    public let host: String
    /// Never 0.
    public private(set) var port: UInt16
    public let kind: Kind

    /// Whether the address stands for all addresses of this host, as `0.0.0.0` and `::` do.
    public var isWildcard: Bool {
        switch kind {
        case .ipv4: host.split(separator: ".").allSatisfy { $0.allSatisfy { $0 == "0" } }
        case .ipv6: host.allSatisfy { $0 == "0" || $0 == ":" }
        case .name: false
        }
    }

    /// The reason why other hosts cannot reach a member at this address; nil if they can.
    public var objection: String? {
        guard isWildcard else { return nil }
        return "'\(self)' stands for all addresses of a host: write one that others reach"
    }

    public var description: String {
        kind == .ipv6 ? "[\(host)]:\(port)" : "\(host):\(port)"
    }

    /// Nil for a DNS name, and for a zone that this host does not have.
    package var socketAddress: SocketAddress? { SocketAddress(numericHost: host, port: port) }

    package func with(port: UInt16) -> Endpoint {
        var changed = self
        changed.port = port
        return changed
    }

    /// Whether both are the same address, even if they are written differently.
    public func isSame(as other: Endpoint) -> Bool {
        port == other.port && kind == other.kind && spelling == other.spelling
    }

    /// Whether the endpoints conflict, so that a host cannot listen on both at once.
    public func overlaps(_ other: Endpoint) -> Bool {
        isSame(as: other)
            || kind == other.kind && port == other.port
                && (isWildcard || other.isWildcard)
    }

    /// The host in a normalised form, so that different spellings of it compare as equal.
    private var spelling: String {
        switch kind {
        case .ipv4: return host
        case .name: return (host.hasSuffix(".") ? String(host.dropLast()) : host).lowercased()
        case .ipv6:
            let parts = host.split(separator: "%", maxSplits: 1)
            let bytes = NumericHost.ipv6Bytes(parts[0]) ?? []
            return "\(bytes)%\(parts.count > 1 ? parts[1] : "")"
        }
    }

    public init(_ text: String) throws(EndpointError) {
        if text.contains("/") { throw .notAlone(text) }
        let host: Substring
        let afterHost: Substring
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { throw .openBracket(text) }
            host = text[text.index(after: text.startIndex)..<end]
            afterHost = text[text.index(after: end)...]
            guard isIPv6(host) else { throw .notAnIPv6Address(text) }
            kind = .ipv6
        } else {
            let colons = text.count { $0 == ":" }
            if colons > 1 { throw isIPv6(text[...]) ? .needsBrackets(text) : .tooManyColons(text) }
            let end = text.firstIndex(of: ":") ?? text.endIndex
            host = text[..<end]
            afterHost = text[end...]
            if host.allSatisfy({ $0 == "." || ($0.isASCII && $0.isWholeNumber) }) {
                guard isIPv4(host) else { throw .notAnIPv4Address(text) }
                let plain = host.split(separator: ".").compactMap { UInt8($0) }
                    .map { "\($0)" }.joined(separator: ".")
                guard host == plain else { throw .leadingZeros(text, plain: plain) }
                kind = .ipv4
            } else {
                guard isHostName(host) else { throw .notAName(text) }
                kind = .name
            }
        }
        self.host = String(host)
        if afterHost.isEmpty {
            port = Endpoint.defaultPort
        } else {
            let digits = afterHost.dropFirst()
            guard afterHost.first == ":", digits.allSatisfy({ $0.isASCII && $0.isWholeNumber }),
                let number = UInt16(digits), number > 0
            else { throw .notAPort(text) }
            port = number
        }
    }
}

extension [Endpoint] {
    /// The addresses separated by spaces, as in electd.conf.
    package var text: String { map(\.description).joined(separator: " ") }

    /// Whether a daemon that listens on these endpoints gets what is sent to `address`. A DNS name
    /// is not resolved, so only its port counts.
    package func receives(at address: Endpoint) -> Bool {
        contains { address.kind == .name ? $0.port == address.port : $0.overlaps(address) }
    }
}

/// Why a text is not an `Endpoint`. Each case has that text.
public enum EndpointError: Error, Hashable, Sendable, CustomStringConvertible {
    case openBracket(String)
    case notAnIPv6Address(String)
    /// Without brackets, the port of an IPv6 address looks like its last group.
    case needsBrackets(String)
    case tooManyColons(String)
    /// The text is a URL or a network, where only a host was expected.
    case notAlone(String)
    /// Some programs read a number with leading zeros as octal, which is another address.
    case leadingZeros(String, plain: String)
    case notAnIPv4Address(String)
    case notAName(String)
    case notAPort(String)

    public var description: String {
        switch self {
        case .openBracket(let text):
            "\(text.quoted) has a [ without a ]: write an IPv6 address as in [fd00::1]:7377"
        case .notAnIPv6Address(let text):
            "\(text.quoted) has no valid IPv6 address in its brackets: write one as in [fd00::1]:7377"
        case .needsBrackets(let text):
            "\(text.quoted) is an IPv6 address and needs brackets, as in [fd00::1]:7377"
        case .tooManyColons(let text):
            "\(text.quoted) has more than one colon: write 10.0.0.1:7377, or an IPv6 address as in [fd00::1]:7377"
        case .notAlone(let text):
            "\(text.quoted) has a slash: write only the address and the port, as in 10.0.0.1:7377"
        case .leadingZeros(let text, let plain):
            "\(text.quoted) has leading zeros, which some programs read as octal numbers: write \(plain)"
        case .notAnIPv4Address(let text):
            "\(text.quoted) is not an IPv4 address: write four numbers from 0 to 255, as in 10.0.0.1:7377"
        case .notAName(let text):
            "\(text.quoted) is neither an address nor a host name: write 10.0.0.1:7377 or db1.example:7377"
        case .notAPort(let text):
            "\(text.quoted) has no valid port: write a colon and a number from 1 to 65535"
        }
    }
}

private func isIPv4(_ text: Substring) -> Bool {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4 && parts.allSatisfy { $0.count <= 3 && UInt8($0) != nil }
}

private func isIPv6(_ text: Substring) -> Bool {
    let parts = text.split(separator: "%", maxSplits: 1, omittingEmptySubsequences: false)
    // Check the characters and the zone here, because inet_pton(3) stops at a NUL, and is not given
    // the zone.
    guard AddressText.isPlain(text), parts.dropFirst().allSatisfy(isZone) else { return false }
    return NumericHost.ipv6Bytes(parts[0]) != nil
}

/// The name or the index of a network interface.
private func isZone(_ text: Substring) -> Bool {
    (1...NumericHost.zoneLengthMax).contains(text.utf8.count) && text.utf8.allSatisfy(isNameByte)
}

/// Whether the text is a DNS name. What the C library reads as an address, such as 0x7f000001
/// (127.0.0.1), does not count.
private func isHostName(_ text: Substring) -> Bool {
    if NumericHost.isIPv4InAnyNotation(text) { return false }
    let labels = text.split(separator: ".", omittingEmptySubsequences: false)
    let body = labels.last == "" ? labels.dropLast() : labels[...]
    return text.utf8.count <= 253 && !body.isEmpty
        && body.allSatisfy { label in
            (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
                && label.utf8.allSatisfy(isNameByte)
        }
}

private func isNameByte(_ byte: UInt8) -> Bool {
    HostName.isPart(byte) || byte == UInt8(ascii: "_")
}
