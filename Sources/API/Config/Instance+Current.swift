// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import Linux

extension Instance {
    /// The instance that this process works for. It is kept in the environment, where the template
    /// units put it, and where jobs and health checks inherit it.
    package static var current: Instance {
        get {
            let text = ProcessEnvironment["ELECTD_INSTANCE"] ?? ""
            // An invalid name leads to files that do not exist, and never to the default cluster.
            return text.isEmpty ? .default : Instance(text) ?? Instance(name: text)
        }
        set {
            for variable in current.variables { ProcessEnvironment[variable.name] = nil }
            for (name, value) in newValue.variables { ProcessEnvironment[name] = value }
            CommandStyle.current.instance = newValue
        }
    }

    /// Finds the instance to which a configuration file belongs, and which supplies its default
    /// paths. The file's directory decides, so that `--config` cannot combine the file with the
    /// state of another cluster.
    package init(reading file: String) {
        self.init(owning: file)
        if name == nil { self = Instance(owning: SymbolicLink.resolve(file)) }
    }
}
