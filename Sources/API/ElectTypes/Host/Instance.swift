// SPDX-License-Identifier: Apache-2.0

/// One of the independent clusters that a host can be in. All its paths and unit names follow from
/// its name: where the default cluster has `/etc/electd` and `electd-leader.target`, the instance
/// `web` has `/etc/electd@web` and `electd-leader@web.target`.
package struct Instance: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Nil for the default cluster.
    package let name: String?

    package static let `default` = Instance(name: nil)

    /// Accepts any name, because even the units of a misspelt instance must be kept from starting.
    package init(name: String?) { self.name = name }

    /// Parses the name that an operator has given.
    package init?(_ text: String) {
        // Reject the suffix `-switch`: the runtime directory of an instance `web-switch` would be
        // the same as electd-switch's directory for the instance `web`.
        guard HostName.isValid(text.utf8), !text.hasSuffix("-switch") else { return nil }
        name = text == Self.default.description ? nil : text
    }

    /// The instance whose directory contains this configuration file or socket.
    package init(owning path: String) {
        let directory = path.split(separator: "/").dropLast().last ?? ""
        name = directory.hasPrefix("electd@") ? String(directory.dropFirst("electd@".count)) : nil
    }

    package var description: String { name ?? "default" }

    /// What sets the names of this instance apart, such as `@web`.
    package var suffix: String { name.map { "@\($0)" } ?? "" }

    package static func < (a: Self, b: Self) -> Bool { a.suffix < b.suffix }

    package var configurationDirectory: String { "/etc/electd\(suffix)" }
    package var configurationFile: String { "\(configurationDirectory)/electd.conf" }
    package var keyFile: String { "\(configurationDirectory)/cluster.key" }
    package var stateDirectory: String { "/var/lib/electd\(suffix)" }
    package var runtimeDirectory: String { "/run/electd\(suffix)" }
    package var socket: String { RuntimeFile.socket.path(in: runtimeDirectory) }

    /// The generator leaves this empty file in its directory if the leader's target has units.
    package var jobMarkerFile: String { "electd-has-job\(suffix)" }

    package enum Service: String, CaseIterable {
        case daemon = "electd"
        case checker = "electd-check"
        case electdSwitch = "electd-switch"
        case `guard` = "electd-guard"
    }

    package func unit(_ service: Service) -> String { "\(service.rawValue)\(suffix).service" }

    /// The environment that directs electctl and the client libraries to this instance.
    package var variables: [(name: String, value: String)] {
        name.map { [("ELECTD_INSTANCE", $0), ("ELECTD_SOCKET", socket)] } ?? []
    }
}
