// SPDX-License-Identifier: Apache-2.0

package import Config
package import Control
import ElectClient
import ElectTypes
import Linux
import RecordFormat
package import StateStore

/// The files that make a host part of a cluster.
package struct SetupFiles {
    package let configuration: Configuration
    package let mainFile: String

    /// - Parameter cluster: the name to assume if the configuration has none.
    package init(path: String?, cluster: String = "none", name: String? = nil) throws(Failure) {
        do {
            configuration = try Configuration(
                readingFrom: path,
                hostName: name,
                clusterName: cluster
            )
        } catch {
            throw Failure(error)
        }
        mainFile = path ?? Configuration.defaultPath
    }

    package var statePath: String { configuration.stateDirectory }

    package var tombstone: Tombstone? {
        guard let directory = try? Directory.open(statePath) else { return nil }
        return try? Tombstone(in: directory)
    }

    /// The advice if the state directory comes from another machine.
    package var cloneError: String? {
        guard let directory = try? Directory.open(statePath) else { return nil }
        return MachineBinding.objection(to: directory)
    }

    /// Why a start of electd would not help; nil if it may.
    var reasonNotToStart: String? {
        if let reason = tombstone?.message(at: statePath) ?? cloneError { return reason }
        return isInNoCluster ? "\(Instance.absence): \(Instance.absenceRemedy)" : nil
    }

    /// Whether this host was never set up, or has left its cluster.
    package var isInNoCluster: Bool {
        guard Configuration.variables.isEmpty, tombstone == nil,
            (try? FileIdentity("\(statePath)/\(StateFile.record.name)")) == nil
        else { return false }
        return configuration.places[.clusterName] == nil || Instance.current.hasLeft
    }
}

extension ClientError {
    /// The description for an operator. It replaces the usual advice to start electd on a host that
    /// is not set up, was removed, or is a clone.
    package var explanation: String {
        guard socketWithoutDaemon == Instance.current.socket,
            let reason = (try? SetupFiles(path: nil))?.reasonNotToStart
        else { return description }
        return "electd is not running here: \(reason)"
    }
}
