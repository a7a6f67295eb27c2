// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Linux

extension HostSetup {
    /// Names a value of `--address` that is not this host's. Most of them are accepted, because a
    /// router may forward an address, and a name may come into DNS later.
    func check(_ address: Endpoint) throws(Failure) {
        let host = address.host
        let own = localAddresses { _ in true }.map(\.host).joined(separator: ", ")
        let repair = "if it is wrong, run 'electctl set \(name) address=HOST:PORT' afterwards"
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
