// SPDX-License-Identifier: Apache-2.0

import Linux

extension ConfigurationKey {
    /// The prefix of the environment variables that configure electd. `ELECTD_` alone would collide
    /// with the variables that electd passes to jobs, such as `ELECTD_CLUSTER`.
    static let variablePrefix = "ELECTD_CONF_"

    /// The environment variable that sets this key: `ELECTD_CONF_NODE_HOLDLIMIT`.
    public var variable: String { Self.variablePrefix + "\(section)_\(name)".uppercased() }
}

extension Configuration {
    /// The variables of this process that configure electd, each as `NAME=value`.
    public static var variables: [[UInt8]] {
        ProcessEnvironment.entries.filter { $0.starts(with: ConfigurationKey.variablePrefix.utf8) }
    }
}
