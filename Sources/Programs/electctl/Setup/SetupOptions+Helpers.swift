// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import JobRules

// `--daemon-only` is not stored anywhere. It only masks electd-switch and the guard, as an
// administrator could, so a host has no second way of being without them.

extension SetupOptions {
    /// Refuses `--daemon-only` if a unit needs the helpers. Call this before anything is changed.
    func checkDaemonOnly() throws(Failure) {
        guard daemonOnly, let service = Service(reading: file) else { return }
        // A user who is not root should hear that, and not that the reload has failed.
        let files: SetupFiles = try SetupFiles(path: file.path(), name: name)
        try files.configuration.requireWritableDefaults(for: file)
        // Configuration management may have linked a unit without telling systemd.
        try service.systemctl("daemon-reload", [])
        let dependencies: String =
            "Wants,Requires,BindsTo,Upholds,ConsistsOf,BoundBy,RequiredBy,RequisiteOf,PropagatesStopTo"
        for target in Instance.current.targets {
            guard let units = HostProbe.property(dependencies, of: target.text) else {
                throw Failure(.failure, "cannot list the units of \(target); repeat this command")
            }
            if units.isEmpty { continue }
            throw Failure(
                .refused,
                "\(target) has \(Set(units).sorted().listed), which cannot run without electd-switch; "
                    + "leave out --daemon-only"
            )
        }
    }

    /// Turns the helpers off for `--daemon-only`. Without that option it mentions masked helpers,
    /// because their masks may be left from an earlier cluster.
    func prepareHelpers() throws(Failure) {
        guard let service = Service(reading: file) else {
            if daemonOnly, file.isDefault, HostProbe.program("systemctl", "--version") != nil {
                standardError(
                    "systemd is not running, so the helpers are not masked yet: run "
                        + "\(command: "systemctl mask electd-switch electd-guard")"
                )
            }
            return
        }
        if daemonOnly {
            // Stop them first, because systemd's watchdog fails a service that is masked while it runs.
            try service.systemctl("stop", Service.helpers)
            try service.systemctl("mask", Service.helpers)
            standardError("masked \(Service.helpers.map(Instance.current.unit).listed)")
            return
        }
        let masked: [String] = Service.helpers.filter(service.isMasked).map(Instance.current.unit)
        if masked.isEmpty { return }
        standardError(
            "\(masked.subject("is", "are")) masked; before you add a systemd unit or a virtual IP, "
                + ServiceSnapshot.startHelpers
        )
    }
}
