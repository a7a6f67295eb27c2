// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Glibc
import Linux
import StateStore

/// Lets the setup commands start and stop `electd.service`.
struct Service {
    /// Returns nil unless systemd runs here, and the service reads this configuration.
    init?(reading file: ConfigurationOption) {
        guard file.belongsToService else { return nil }
    }

    /// Ties the state directory to this machine. A container without systemd is left out, because
    /// its machine id may change with its image.
    func claim(_ stateDirectory: String) throws(Failure) {
        do { try MachineBinding.claim(stateDirectory) } catch { throw Failure(error) }
    }

    func systemctl(_ verb: String, _ unit: String = Instance.current.unit(.daemon)) throws(Failure)
    {
        let words = ["systemctl", "--quiet", verb, unit]
        let child: Int32
        do {
            var launch = Launch(words)
            launch.signalAtParentEnd = SIGTERM
            child = try launch.start()
        } catch { throw Failure(error) }
        // If SIGCHLD is ignored, there is no exit status. Assume success, because the next step of
        // the setup would reveal a failure.
        let result = Children.wait(for: child) ?? 0
        if result == 0 { return }
        throw Failure(
            .failure,
            "cannot \(verb) \(unit); correct that, and repeat this command"
        )
    }
}
