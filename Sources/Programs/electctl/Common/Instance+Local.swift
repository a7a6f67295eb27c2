// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Linux

extension Instance {
    var isUnknown: Bool {
        name != nil && !FileSystem.exists(configurationDirectory)
            && !FileSystem.exists(runtimeDirectory)
    }

    /// The clusters that this host is in, whether or not their daemons run.
    static var local: [Instance] {
        let names = (try? FileSystem.entries(of: "/etc")) ?? []
        return Set(names.map { Instance(owning: "/etc/\($0)/electd.conf") }).sorted().filter {
            guard FileSystem.exists($0.configurationFile) else {
                return FileSystem.exists($0.socket)
            }
            // `electctl leave` keeps a file that a person has written, but renames the key.
            return FileSystem.exists($0.keyFile) || !FileSystem.exists("\($0.keyFile).left.1")
                || FileSystem.exists($0.socket)
        }
    }
}
