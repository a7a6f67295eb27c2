// SPDX-License-Identifier: Apache-2.0

package import Config
import Linux

/// A port of electd that an active firewalld or ufw does not open. Both reject new
/// connections by default, so this is the most common reason why a host cannot join.
package struct ClosedPort {
    let port: UInt16
    let manager: String
    /// The command that opens the port.
    let command: String

    package var message: String {
        "\(manager) is active, and may keep other hosts from reaching UDP port \(port)"
    }

    package var remedy: String { "to open it, run '\(command)'" }

    /// Asks the firewall managers. They answer only root, so the result is empty for other users.
    ///
    /// - Parameter addresses: where the other members reach this host.
    package static func all(listeningOn endpoints: [Endpoint], reachedAt addresses: [Endpoint])
        -> [ClosedPort]
    {
        let exposed = endpoints.filter { !$0.host.hasPrefix("127.") && $0.host != "::1" }
        guard !exposed.isEmpty, effectiveUser() == 0 else { return [] }
        let own = (addresses + exposed).compactMap { SocketAddress(numericHost: $0.host, port: 0) }
        let present = ((try? InterfaceAddress.all()) ?? []).filter { $0.interface != "lo" }
        let used = present.filter { own.contains(where: $0.has) }
        return all(
            among: Set(exposed.map(\.port)).sorted(),
            // A DNS name or an address behind NAT may lead to any interface.
            on: Set((used.isEmpty ? present : used).map(\.interface)),
            run: HostProbe.program
        )
    }

    /// - Parameter run: Returns the output of a command; nil if it fails.
    static func all(among ports: [UInt16], on interfaces: Set<String>, run: ([String]) -> String?)
        -> [ClosedPort]
    {
        if run(["systemctl", "is-active", "firewalld.service"]) != nil {
            let zones = interfaces.compactMap {
                run(["firewall-cmd", "--get-zone-of-interface=\($0)"])
                    ?? run(["firewall-cmd", "--get-default-zone"])
            }
            return Set(zones.map { $0.filter { !$0.isNewline } }).sorted().flatMap { zone in
                ports.filter {
                    run(["firewall-cmd", "--zone=\(zone)", "--query-port=\($0)/udp"]) == nil
                }.map { port in
                    // firewalld opens a port only in one zone, which must be that of the interface.
                    let command = "firewall-cmd --zone=\(zone) --add-port=\(port)/udp"
                    return ClosedPort(
                        port: port,
                        manager: "firewalld",
                        command: "\(command) && \(command) --permanent"
                    )
                }
            }
        }
        guard let status = run(["env", "LC_ALL=C", "ufw", "status"]),
            status.hasPrefix("Status: active")
        else { return [] }
        let allowed = status.split(separator: "\n").map { $0.split(separator: " ") }
            .filter { $0.contains("ALLOW") && !$0.contains("OUT") }.joined()
        return ports.filter { !allowed.contains("\($0)/udp") && !allowed.contains("\($0)") }
            .map { ClosedPort(port: $0, manager: "ufw", command: "ufw allow \($0)/udp") }
    }
}
