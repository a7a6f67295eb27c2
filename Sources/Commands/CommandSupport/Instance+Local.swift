// SPDX-License-Identifier: Apache-2.0

import Config
import Control
package import ElectTypes
import Linux

extension Instance {
    package var isUnknown: Bool {
        name != nil && !FileSystem.exists(configurationDirectory)
            && !FileSystem.exists(runtimeDirectory)
    }

    /// Whether the directory is only a backup, such as `/etc/electd@web.bak`.
    private var isCopy: Bool {
        name != nil && !FileSystem.exists(stateDirectory) && !FileSystem.exists(socket)
            && (try? Configuration(readingFrom: configurationFile))?.clusterName != name
    }

    /// Whether this host has left the cluster. `electctl leave` keeps a hand-written configuration,
    /// so the renamed key file is the sign of that.
    var hasLeft: Bool {
        !FileSystem.exists(keyFile) && FileSystem.exists("\(keyFile).left.1")
            && !FileSystem.exists(socket)
    }

    /// The clusters that this host is in, whether or not their daemons run.
    package static var local: [Instance] {
        let names = (try? FileSystem.entries(of: "/etc")) ?? []
        return Set(names.map { Instance(owning: "/etc/\($0)/electd.conf") }).sorted().filter {
            if $0.isCopy { return false }
            guard FileSystem.exists($0.configurationFile) else {
                return FileSystem.exists($0.socket)
            }
            return !$0.hasLeft
        }
    }

    /// Makes electctl print `namedUnits`, so that the installers need no rule of their own. It is not
    /// in the manual, and only the scripts of the same release may use it.
    package static let unitsOption = "--instance-units"

    /// The daemon's unit for each named instance that this host is in.
    package static var namedUnits: [String] {
        local.filter { $0 != .default }.map { $0.unit(.daemon) }
    }

    /// Says that this host is not in the current cluster, without denying its other clusters.
    package static var absence: String {
        let others = local.filter { $0 != current }.map(\.description)
        if others.isEmpty { return "this host is in no cluster" }
        let cluster = current.name.map { "the cluster \($0)" } ?? "the default cluster"
        return "this host is not in \(cluster), only in \(others.listed)"
    }

    /// What to do about that `absence`.
    package static var absenceRemedy: String {
        local.contains { $0 != current }
            ? "select one with --instance"
            : "run \(command: "electctl create") or \(command: "electctl join")"
    }

    /// The instances for which units are enabled, although this host is not in their cluster.
    package static var missing: [Instance] {
        let prefix = "\(Instance.default.jobMarkerFile)@"
        let marks = (try? FileSystem.entries(of: "/run/systemd/generator")) ?? []
        let wanted = marks.filter { $0.hasPrefix(prefix) }.map {
            Instance(name: String($0.dropFirst(prefix.count)))
        }
        return Set(wanted).subtracting(local).sorted()
    }
}
