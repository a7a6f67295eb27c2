// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import JobRules
import JobTypes
import Linux
import SystemPackage

/// Tells electd every second whether this host can run the units of the leader.
struct HostReadiness: ~Copyable {
    private let reporter: ReadyReporter
    private(set) var failures: UnitFailures
    /// Reports changes of network interfaces; nil unless the job has a virtual IP.
    private var links: InterfaceChanges?
    /// The last known interface of each virtual IP unit. It is remembered because the search goes
    /// by subnet, and a network manager may remove an interface's addresses when the link fails.
    private var interfaces: [UnitName: String] = [:]
    private var searchAt = Instant.zero
    private let moveAfter: TimeSpan
    private var obstacles = StartObstacles()
    private var systemd = SystemdWatch()

    private static let searchInterval = TimeSpan.seconds(2)

    init(socket: String, moveAfter: TimeSpan) {
        reporter = ReadyReporter(socket: socket)
        self.moveAfter = moveAfter
        failures = UnitFailures(moveAfter: moveAfter)
    }

    /// Readable when a link has changed.
    var descriptor: Int32? { mutating get { links?.descriptor.rawValue } }

    mutating func update(_ seen: Observation, isSystemdSilent: Bool, at now: Instant) {
        let addresses = seen.set.leader.members.filter { $0.virtualIP != nil }.sorted()
        func statement(_ name: String, _ failure: String?) -> SetReady {
            SetReady(name: name, isReady: failure == nil, reason: failure)
        }
        let link = statement(Readiness.addressName, linkFailure(of: addresses, seen.set, at: now))
        var units = statement(Readiness.unitsName, failures.step(seen, at: now))
        units.milliseconds = failures.backoffLeft.map { UInt64($0.millisecondsUp) }
        let silence = systemd.failure(isSilent: isSystemdSilent, at: now)
        var liveness = statement(SwitchLiveness.name, silence)
        if moveAfter > .zero { liveness.milliseconds = UInt64(moveAfter.millisecondsUp) }
        let start = statement(ReadySettings.ownPrefix + "start", obstacles.step(seen, at: now))
        reporter.state([liveness, link, units, start])
    }

    private mutating func linkFailure(of units: [UnitName], _ set: UnitSet, at now: Instant)
        -> String?
    {
        if units.isEmpty {
            links = nil
            return nil
        }
        if links == nil { links = try? InterfaceChanges() }
        _ = try? links?.drainAndCheck(interface: 0)
        let isDue = searchAt <= now
        if isDue { searchAt = now + Self.searchInterval }
        for unit in units {
            if isDue || interfaces[unit] == nil, let found = Self.interface(of: unit, set[unit]) {
                interfaces[unit] = found
            }
            guard let name = interfaces[unit] else {
                return "\(unit) has no interface; see INTERFACE= in electd-address(8)"
            }
            if let failure = InterfaceAddress.linkFailure(of: name) {
                return "\(unit) needs \(name): \(failure)"
            }
        }
        return nil
    }

    /// The interface that the unit would use.
    private static func interface(of unit: UnitName, _ facts: UnitFacts) -> String? {
        // As in systemd.exec(5), the files override Environment=.
        let files = facts.variableFiles.compactMap { contents(of: $0) }
        let lines = (facts.variables + files).flatMap { $0.split(separator: "\n") }
            .map { $0.filter { !" \t\"'".contains($0) } }
        let named = lines.last { $0.hasPrefix("INTERFACE=") }?.dropFirst("INTERFACE=".count)
        if let named, !named.isEmpty { return String(named) }
        guard let address = SocketAddress(numericHost: unit.virtualIP ?? "", port: 0) else {
            return nil
        }
        return (try? InterfaceAddress.all())?.first { $0.isInNetwork(of: address) }?.interface
    }
}
