// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes

extension SetupOptions {
    /// Checks the name of the cluster and the port before any file is written. A named instance has
    /// no default port, because one that is free here may be taken or filtered on another host.
    ///
    /// - Parameter membersPort: the port in a join token.
    mutating func adaptToInstance(cluster: String, membersPort: UInt16? = nil) throws(Failure) {
        guard let instance = Instance.current.name else { return }
        guard cluster == instance else {
            throw Failure(
                .refused,
                "an instance has the name of its cluster: use --instance \(cluster)"
            )
        }
        let own = try SetupFiles(path: file.path(), name: name).configuration
        let configured = own.places[.listen] == nil ? nil : own.listen.first?.port
        guard let chosen = port ?? configured ?? membersPort else {
            throw Failure(
                .usage,
                "each instance needs its own UDP port: add --port, as in --port 7379"
            )
        }
        port = chosen
        let wanted = address?.map(\.port) ?? [chosen]
        for other in Instance.local where other != .current && chosen != configured {
            let listen = (try? Configuration(readingFrom: other.configurationFile))?.listen ?? []
            guard let taken = listen.map(\.port).first(where: wanted.contains) else { continue }
            throw Failure(
                .refused,
                "the instance \(other) uses port \(taken): choose another with --port"
            )
        }
    }
}
