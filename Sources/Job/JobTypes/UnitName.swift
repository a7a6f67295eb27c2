// SPDX-License-Identifier: Apache-2.0

/// The name of a systemd unit, such as `postgresql@15-main.service`; see systemd.unit(5). Any text
/// is accepted, so that a mistake in a unit file can be reported.
package struct UnitName: Hashable, Sendable {
    /// The type of a unit, which is the suffix of its name.
    package enum Kind: String, Sendable {
        case service, socket, target, device, mount, automount, swap, timer, path, slice, scope
    }

    package let text: String
    /// Nil if the suffix is missing or unknown.
    package let kind: Kind?

    package init(_ text: String) {
        self.text = text
        kind = text.utf8.lastIndex(of: UInt8(ascii: ".")).flatMap {
            Kind(rawValue: String(text[text.utf8.index(after: $0)...]))
        }
    }

    /// The unit that owns a control group. systemd prefixes an underscore to names that could clash
    /// with the kernel's files, as in `_memory.service`.
    package init(controlGroup name: String) {
        self.init(name.hasPrefix("_") ? String(name.dropFirst()) : name)
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(text) }
    package static func == (a: Self, b: Self) -> Bool { a.text == b.text }

    /// The name as systemctl(1) understands it, which adds `.service` if there is no known suffix.
    package var completed: UnitName { kind == nil ? "\(text).service" : self }

    /// Whether systemd accepts this as the name of a unit or of a template.
    package var isValid: Bool {
        kind != nil && !prefix.isEmpty && text.utf8.count < 256 && text.allSatisfy(Self.allows)
    }

    /// Whether a valid name can have this character.
    package static func allows(_ character: Character) -> Bool {
        character.isASCII
            && (character.isLetter || character.isNumber || ":-_.\\@".contains(character))
    }

    /// Whether the name has a specifier such as `%H`, which only systemd can expand.
    package var hasSpecifier: Bool { text.contains("%") }

    /// Whether this name is `other`, or could become it when systemd expands its specifiers.
    package func matches(_ other: UnitName) -> Bool {
        guard let last = text.lastIndex(of: "%") else { return self == other }
        return other.text.hasPrefix(text.prefix { $0 != "%" })
            && other.text.hasSuffix(text[last...].dropFirst(2))
    }

    package var isService: Bool { kind == .service }
    package var isMount: Bool { kind == .mount }
    package var isSocket: Bool { kind == .socket }
    package var isTimer: Bool { kind == .timer }
    package var isTarget: Bool { kind == .target }
    /// Whether the unit starts a service on demand.
    package var isSocketOrPath: Bool { kind == .socket || kind == .path }
    package var isTemplate: Bool { argument == "" }

    /// Whether this is the scope of a container. The scope of Podman's monitor, conmon, is not one.
    package var isContainerScope: Bool {
        kind == .scope && !text.hasPrefix("libpod-conmon-")
            && ["libpod-", "docker-", "nerdctl-"].contains(where: text.hasPrefix)
    }

    package var isLoginSession: Bool { kind == .scope && text.hasPrefix("session-") }

    /// The name without its suffix, such as `postgresql@15-main`.
    package var stem: String {
        String(text[..<(text.utf8.lastIndex(of: UInt8(ascii: ".")) ?? text.endIndex)])
    }

    /// The name without its argument and suffix, such as `postgresql`.
    package var prefix: String { String(stem.prefix { $0 != "@" }) }

    /// The part after the `@`, such as `15-main`; nil without an `@`. systemd calls this the
    /// instance, but in electd an `Instance` is one of the clusters of a host.
    package var argument: String? { argumentRange.map { String(text[$0]) } }

    /// The template of the unit, such as `postgresql@.service`. Any other unit is its own template.
    package var template: UnitName { with(argument: "") }

    package func with(argument: String) -> UnitName {
        guard let range = argumentRange else { return self }
        return "\(text[..<range.lowerBound])\(argument)\(text[range.upperBound...])"
    }

    /// The address of a unit such as `electd-address@10.0.0.100-24.service`.
    package var virtualIP: String? {
        text.hasPrefix("electd-address@") ? argument.map { String($0.prefix { $0 != "-" }) } : nil
    }

    private var argumentRange: Range<String.Index>? {
        guard let sign = text.utf8.firstIndex(of: UInt8(ascii: "@")),
            let dot = text.utf8.lastIndex(of: UInt8(ascii: ".")), sign < dot
        else { return nil }
        return text.utf8.index(after: sign)..<dot
    }
}

extension UnitName: Comparable, CustomStringConvertible, ExpressibleByStringInterpolation {
    package init(stringLiteral text: String) { self.init(text) }

    package var description: String { text }

    package static func < (a: Self, b: Self) -> Bool { a.text < b.text }
}

extension Sequence<UnitName> {
    package func joined(separator: String) -> String { map(\.text).joined(separator: separator) }
}
