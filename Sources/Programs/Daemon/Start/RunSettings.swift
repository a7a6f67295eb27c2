// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Election
import Linux
import Paxos

/// A validated configuration together with its cluster keys.
struct RunSettings {
    var configuration: Configuration
    /// The keys of the key file, the newest first.
    var keys: [ClusterKey]
    var key: ClusterKey { keys[0] }

    init(
        _ configuration: Configuration,
        _ environment: RunEnvironment
    ) throws(Failure) {
        self.configuration = configuration
        do throws(ConfigurationError) {
            keys = try ClusterKey.all(
                path: configuration.clusterKeyPath,
                credentialsDirectory: environment.credentialsDirectory
            )
        } catch {
            throw Failure(.configuration, error.description)
        }
        if let objection = configuration.settings.objection {
            throw Failure(.configuration, "[Election]: \(objection)")
        }
    }
}

extension Configuration {
    init(_ options: Options) throws(Failure) {
        do throws(ConfigurationError) {
            self = try Configuration(readingFrom: options.configuration)
        } catch {
            throw Failure(.configuration, error.description)
        }
        if let path = options.stateDirectory { stateDirectory = path }
        if let path = options.runtimeDirectory { runtimeDirectory = path }
    }

    /// Throws if the user for the health checks is missing. A start does not require this, because
    /// a host with a broken check must still vote.
    func requireUser() throws(Failure) {
        if let problem = userProblem(exists: Launch.hasUser) {
            throw Failure(.configuration, problem.description)
        }
    }

    /// A warning for each configured address that no interface has. That is not an error, because
    /// an address can appear later, or belong to a router with NAT.
    var absentAddresses: [String] {
        [(ConfigurationKey.listen, listen), (.address, addresses)].flatMap { key, endpoints in
            endpoints.filter { InterfaceAddress.isAbsent($0.host) }.compactMap { endpoint in
                places[key].map { "\($0): no interface of this host has \(endpoint.host)" }
            }
        }
    }

    var settings: Settings {
        var settings = Settings(
            leaseMilliseconds: UInt32(clamping: lease.wholeMilliseconds),
            heartbeatMilliseconds: UInt32(clamping: heartbeat.wholeMilliseconds)
        )
        settings.admission = admission
        settings.autoReplace = autoReplace
        settings.maxVoters = maxVoters
        settings.preemptAfterMilliseconds = UInt32(clamping: preemptAfter.wholeMilliseconds)
        return settings
    }

    func member(_ node: NodeID, origin: Origin) -> MemberEntry {
        var addresses = addresses.map(\.description)
        if addresses.isEmpty, case .bootstrap(let list) = origin {
            addresses = list.entries.first { $0.name == node.name }?.addresses ?? []
        }
        if addresses.isEmpty {
            addresses = listen.filter { !$0.isWildcard }.map(\.description)
        }
        return MemberEntry(
            id: node,
            role: role.electionRole,
            priority: UInt16(clamping: priority),
            // The setup commands refuse a longer list, but a host may listen on more addresses, and
            // the files that an earlier release has accepted must still start.
            addresses: Array(addresses.prefix(MemberEntry.addressLimit)),
            labels: labels.map { Election.Label(key: $0.key, value: $0.value) }
        )
    }
}
