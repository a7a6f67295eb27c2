// SPDX-License-Identifier: Apache-2.0

// The checks that the setup commands share.

import CommandSupport
import Config
import Control
import ElectTypes
import Linux
import StateStore

extension Configuration {
    /// Refuses a setup that would fail at a default path, before anything is written. Root is the
    /// wrong remedy for a daemon with its own file, whose state would then be the service's.
    func requireWritableDefaults(for file: ConfigurationOption) throws(Failure) {
        let defaults: [ConfigurationKey] = [
            clusterKeyPath == instance.keyFile ? .clusterKey : nil,
            stateDirectory == instance.stateDirectory ? .state : nil,
            runtimeDirectory == instance.runtimeDirectory ? .runtime : nil,
        ].compactMap(\.self)
        var written: [String] = defaults.contains(.state) ? [stateDirectory] : []
        if defaults.contains(.clusterKey), !FileSystem.exists(KeyFile(nil, self).path) {
            written.append(clusterKeyPath)
        }
        guard let path = written.first(where: FileSystem.deniesWriting) else { return }
        let problem = "this user may not write \(path)"
        let example = "see \"Without systemd\" in electd(8)"
        guard let own = file.config, own != Self.defaultPath else {
            throw Failure(
                .refused,
                "\(problem); to set up the service, run it as root; for a daemon of your own, "
                    + example
            )
        }
        let lines = defaults.map { "\($0.name)= in [\($0.section)]" }
        throw Failure(
            .refused,
            "\(problem), so \(own) needs paths of your own: \(lines.listed); \(example)"
        )
    }

    /// Warns if a daemon with its own state could not use the default runtime directory. That is no
    /// error, because a supervisor may create the directory later.
    func warnOfDefaultRuntime() {
        guard stateDirectory != instance.stateDirectory, places[.runtime] == nil,
            FileSystem.deniesWriting(runtimeDirectory)
        else { return }
        standardError(
            "warning: this user may not write \(runtimeDirectory); name a directory of your own "
                + "with Runtime= in [Paths]"
        )
    }

    /// Warns if electd will not listen where the other hosts look for it. Call this after the state
    /// has been written. `Address=` counts only until this host is a member.
    func warnOfListenMismatch() {
        let state: HostState? = try? hostState()
        var published: [String] = state?.ownAddresses ?? []
        if state?.member == nil {
            published = published + addresses.map(\.description).filter { !published.contains($0) }
        }
        guard let mismatch = ListenMismatch(published: published, self) else { return }
        standardError("warning: \(mismatch.message); \(mismatch.remedy)")
    }
}
