// SPDX-License-Identifier: Apache-2.0

import Config
import Linux

/// A port of electd that an active firewalld or ufw does not open. Both reject new connections by
/// default, so this is the most common reason why a host cannot join.
struct ClosedPort: Finding, Equatable {
    /// The firewall manager that is active on this host.
    enum Manager: String {
        case firewalld, ufw
    }

    let manager: Manager
    let port: UInt16

    var code: String { "firewall-port" }

    /// This is only a remark, because other rules may admit the members, for example by address.
    var isFault: Bool { false }

    var message: String {
        "\(manager.rawValue) is active, and may keep other hosts from reaching UDP port \(port)"
    }

    var remedy: String {
        let command =
            switch manager {
            case .firewalld:
                "firewall-cmd --add-port=\(port)/udp && firewall-cmd --permanent --add-port=\(port)/udp"
            case .ufw: "ufw allow \(port)/udp"
            }
        return "to open it, run '\(command)'"
    }

    /// Asks the firewall managers. They answer only root, so the result is empty for other users.
    static func all(listeningOn endpoints: [Endpoint]) -> [ClosedPort] {
        let exposed = endpoints.filter { !$0.host.hasPrefix("127.") && $0.host != "::1" }
        guard !exposed.isEmpty, effectiveUser() == 0 else { return [] }
        return all(among: Set(exposed.map(\.port)).sorted(), run: HostProbe.program)
    }

    /// - Parameter run: Returns the output of a command; nil if it fails.
    static func all(among ports: [UInt16], run: ([String]) -> String?) -> [ClosedPort] {
        if run(["systemctl", "is-active", "firewalld.service"]) != nil {
            return ports.filter { run(["firewall-cmd", "--query-port=\($0)/udp"]) == nil }
                .map { ClosedPort(manager: .firewalld, port: $0) }
        }
        guard let status = run(["env", "LC_ALL=C", "ufw", "status"]),
            status.hasPrefix("Status: active")
        else { return [] }
        let allowed = status.split(separator: "\n").map { $0.split(separator: " ") }
            .filter { $0.contains("ALLOW") && !$0.contains("OUT") }.joined()
        return ports.filter { !allowed.contains("\($0)/udp") && !allowed.contains("\($0)") }
            .map { ClosedPort(manager: .ufw, port: $0) }
    }
}
