// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Glibc
import Linux
import StateStore

/// Lets the setup commands start and stop `electd.service` and its helpers.
struct Service {
    /// The services that run as root, to start and stop the units of electd's targets.
    static let helpers: [Instance.Service] = [.electdSwitch, .guard]

    /// Returns nil unless systemd runs here, and the service reads this configuration.
    init?(reading file: ConfigurationOption) {
        guard file.belongsToService else { return nil }
    }

    /// Ties the state directory to this machine. A container without systemd is left out, because
    /// its machine id may change with its image.
    func bind(_ stateDirectory: String) throws(Failure) {
        do { try MachineBinding.bind(stateDirectory) } catch { throw Failure(error) }
    }

    func isMasked(_ service: Instance.Service) -> Bool {
        HostProbe.property("LoadState", of: Instance.current.unit(service)) == ["masked"]
    }

    func systemctl(_ verb: String, _ services: [Instance.Service] = [.daemon]) throws(Failure) {
        let words: [String] = [verb] + services.map(Instance.current.unit)
        let child: Int32
        do {
            var launch = Launch(["systemctl", "--quiet"] + words)
            launch.signalAtParentEnd = SIGTERM
            child = try launch.start()
        } catch { throw Failure(error) }
        // If SIGCHLD is ignored, there is no exit status. Assume success, because the next step of
        // the setup would reveal a failure.
        let result = Children.wait(for: child) ?? 0
        if result == 0 { return }
        throw Failure(
            .failure,
            "cannot \(words.joined(separator: " ")); correct that, and repeat this command"
        )
    }
}
