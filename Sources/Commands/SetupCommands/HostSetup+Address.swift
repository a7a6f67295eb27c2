// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import Linux

extension HostSetup {
    /// Warns if a value of `--address` does not belong to this host. It is usually not an error,
    /// because a router may forward the address, or the name may be added to DNS later.
    func check(_ address: Endpoint) throws(Failure) {
        let host = address.host
        let own = localAddresses { _ in true }.map(\.host).joined(separator: ", ")
        let repair =
            "if it is wrong, run \(command: "electctl set \(name) address=HOST:PORT") afterwards"
        if InterfaceAddress.isAbsent(host) {
            let others = own.isEmpty ? "" : ", only \(own)"
            return standardError(
                "warning: no interface of this host has \(host)\(others); \(repair)"
            )
        }
        guard address.kind == .name, HostProbe.program("getent", "ahosts", host) == nil else {
            return
        }
        guard (try? InterfaceAddress.index(of: host)) == nil else {
            let found = localAddresses { $0.interface == host }.first
            throw Failure(
                .usage,
                "\(host) is a network interface: give its address to --address"
                    + (found.map { ", as in \($0)" } ?? "")
            )
        }
        standardError("warning: this host cannot resolve \(host); \(repair)")
    }
}
