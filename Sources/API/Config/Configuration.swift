// SPDX-License-Identifier: Apache-2.0

public import Control
public import ElectTypes
public import JobTypes

/// The configuration of one host, checked as a whole: no value is missing, out of range or
/// contradictory.
///
/// An unsafe value is an error and never replaced by a safe one, because then the file would no
/// longer say what the cluster does.
public struct Configuration: Hashable, Sendable {
    package static let defaultLease = TimeSpan.seconds(2)

    public var clusterName = ""
    public var clusterKeyPath: String
    public var join: [Endpoint] = []
    public var nodeName = ""
    /// The local IP addresses and ports to listen on. DNS names are not allowed here.
    public var listen: [Endpoint] = Configuration.defaultListen
    /// The addresses at which other members reach this host, one for each network; empty if the
    /// file has no `Address=`.
    public var addresses: [Endpoint] = []
    public var role = MemberRole.voter
    /// How much this host is preferred as the leader, from 0 to 1000. With 0, it never leads.
    public var priority = 100
    /// In the order of the file, each key once.
    public var labels: [Labels.Pair] = []
    /// 20 ms to 60 s.
    public var lease: TimeSpan = Configuration.defaultLease
    /// The interval between heartbeats, from 1 ms to a third of the lease; by default a tenth.
    public var heartbeat = TimeSpan.milliseconds(200)
    public var admission = Admission.open
    public var autoReplace = true
    /// 1 to 31. With five, hosts that join later cannot outvote the first three.
    public var maxVoters: UInt8 = 5
    /// The delay before a host with a higher priority takes over. At most a day; zero means never.
    public var preemptAfter = TimeSpan.zero
    /// At most a minute. It has no effect if it is no longer than the lease.
    public var restartGrace = TimeSpan.seconds(3)
    /// How long a hand-over waits for the job to stop. At most an hour.
    public var holdLimit = defaultHoldLimit
    /// The default covers the wait for a promotion plus systemd's default `TimeoutStopSec=` of 90
    /// s, so that systemd kills a hanging unit before the hand-over is aborted.
    public static let defaultHoldLimit = TimeSpan.seconds(120)
    public var ready = ReadySettings()
    /// An absolute path.
    public var stateDirectory: String
    /// An absolute path.
    public var runtimeDirectory: String
    /// How long before the lease expires the units are asked to stop. Nil means a third of the time
    /// that the lease had left when it was published.
    public var stopGuard: TimeSpan?
    /// The services that are killed if a demotion fails or is late.
    public var fence: [String] = []
    /// How long units may keep failing before the job moves. At most a day; zero means never.
    public var moveAfter = TimeSpan.seconds(30)
    /// The line that last set each key. Keys that no file sets are missing.
    public internal(set) var places: [ConfigurationKey: ConfigurationLocation] = [:]
    /// The lines in which quotes turn a sequence such as `\n` into a plain letter.
    package internal(set) var droppedBackslashes: [ConfigurationLocation] = []

    package let instance: Instance

    public static var defaultPath: String { Instance.current.configurationFile }

    /// The defaults.
    init(of instance: Instance) {
        self.instance = instance
        clusterKeyPath = instance.keyFile
        stateDirectory = instance.stateDirectory
        runtimeDirectory = instance.runtimeDirectory
    }

    static let defaultListen = ["0.0.0.0:7377", "[::]:7377"].compactMap { try? Endpoint($0) }

    /// Whether the host has a usable name. A machine whose host name is not set yet calls itself
    /// `localhost`.
    public var hasOwnName: Bool {
        places[.nodeName] != nil || !["localhost", "localhost.localdomain"].contains(nodeName)
    }

    /// The changed keys that a reload cannot apply. electd sets up the cluster key, the sockets and
    /// the directories only when it starts.
    public func changesNeedingRestart(from old: Configuration) -> [ConfigurationKey] {
        var keys: [ConfigurationKey] = []
        if clusterKeyPath != old.clusterKeyPath { keys.append(.clusterKey) }
        if listen != old.listen { keys.append(.listen) }
        if stateDirectory != old.stateDirectory { keys.append(.state) }
        if runtimeDirectory != old.runtimeDirectory { keys.append(.runtime) }
        return keys
    }

    package var socket: String { RuntimeFile.socket.path(in: runtimeDirectory) }
}

extension Configuration {
    /// Set if `Address=` has more addresses than a member can have. The reader accepts such a file,
    /// because earlier releases did, and electd must still start with it.
    package var addressProblem: ConfigurationProblem? {
        let most = AddressText.perMemberMax
        guard addresses.count > most, let place = places[.address] else { return nil }
        return ConfigurationProblem(
            place: place,
            message:
                "Address= has \(addresses.count) addresses, but a member can have only \(most): "
                + "remove the others"
        )
    }
}
