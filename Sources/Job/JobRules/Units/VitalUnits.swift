// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// The units that boot, login, the network or electd need. electd never gates, stops or kills them.
package struct VitalUnits {
    package static let targets = Set(
        [
            "basic", "cryptsetup", "default", "emergency", "getty", "graphical", "halt", "local-fs",
            "local-fs-pre", "multi-user", "network", "network-online", "network-pre", "nss-lookup",
            "nss-user-lookup", "paths", "poweroff", "reboot", "remote-fs", "remote-fs-pre",
            "rescue", "shutdown", "sockets", "swap", "sysinit", "time-sync", "timers",
        ].map { UnitName("\($0).target") }
    )

    private static let units: Set<UnitName> = [
        "-.mount", "-.slice", "system.slice", "user.slice", "init.scope", "user@.service",
    ]

    /// Vital services and sockets, named without their argument and suffix.
    private static let names: Set = [
        "user-runtime-dir", "dbus", "dbus-broker", "polkit",
        "systemd-journald", "systemd-udevd", "systemd-logind", "systemd-user-sessions",
        "ssh", "sshd", "dropbear", "getty", "serial-getty", "console-getty", "sssd",
        "networking", "dhcpcd", "NetworkManager", "wpa_supplicant", "systemd-networkd",
        "systemd-networkd-wait-online", "systemd-resolved",
        "electd", "electd-switch", "electd-guard", "electd-check", "electd-online",
        "electd-wait-leader",
    ]

    /// Services that bring up one interface or tunnel. They are vital unless `isChosen` is set.
    private static let networkLinkServices: Set = [
        "ifup", "wg-quick", "openvpn", "openvpn-client", "openvpn-server", "strongswan",
        "strongswan-starter", "tailscaled", "tinc", "zerotier-one", "nebula",
    ]

    private static let earlyBootTargets = ["sysinit", "network-pre", "network", "network-online"]
        .map {
            UnitName("\($0).target")
        }

    let daemon: UnitName
    private let neededByDaemon: Set<UnitName>

    package init(_ facts: [UnitName: UnitFacts], of instance: Instance) {
        daemon = UnitName(instance.unit(.daemon))
        neededByDaemon = Set(facts[daemon].map { $0.after + $0.needs } ?? [])
    }

    /// Whether the unit is vital.
    ///
    /// - Parameter isChosen: Whether the administrator has named this unit explicitly. A tunnel or
    ///   a routing daemon can be made part of the job that way, but never through a mere
    ///   dependency, because stopping it could cut the host off.
    package func contains(_ unit: UnitName, _ facts: UnitFacts, isChosen: Bool) -> Bool {
        let name = unit.isService || unit.isSocket ? unit.prefix : ""
        let isBootMount = unit.isMount && facts.dependents.contains(where: Self.targets.contains)
        if Self.targets.contains(unit) || Self.names.contains(name) || isBootMount
            || unit.isLoginSession
            || Self.units.contains(unit.template) || neededByDaemon.contains(unit)
            || facts.before.contains(daemon)
        {
            return true
        }
        return !isChosen
            && (Self.networkLinkServices.contains(name)
                || facts.before.contains(where: Self.earlyBootTargets.contains))
    }
}
