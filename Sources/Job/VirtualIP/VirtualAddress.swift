// SPDX-License-Identifier: Apache-2.0

import Control
import Linux

/// An IP address that moves with the leader.
package struct VirtualAddress: Equatable, Sendable {
    var address: SocketAddress
    var prefixLength: Int

    package struct Malformed: Error, CustomStringConvertible {
        package let description: String
    }

    package init(parsing text: String) throws(Malformed) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, parts[1].allSatisfy(\.isNumber), let length = Int(parts[1]),
            let address = SocketAddress(numericHost: String(parts[0]), port: 0),
            (1...(address.isIPv4 ? 32 : 128)).contains(length)
        else {
            throw Malformed(
                description:
                    "'\(text)' is not an address with a prefix length: write 10.0.0.100/24, "
                    + "or 10.0.0.100-24 in the name of a unit"
            )
        }
        self.address = address
        prefixLength = length
    }

    /// Keeps the address on the interface while this host leads. Returns after SIGTERM or SIGINT.
    package func hold(on interface: String, socket: String, log: @escaping (String) -> Void) throws
    {
        do {
            let virtualIP = try interfaceAddress(on: interface, among: InterfaceAddress.all())
            try virtualIP.refuseIfConfigured()
            var holder = try AddressHolder(virtualIP, socket: socket, log: log)
            try holder.run()
        } catch let error as SystemError {
            throw Failure(.failure, error.description)
        }
    }

    /// Removes the address if an earlier holder process has left it on the interface.
    package func removeLeftover(on interface: String) throws {
        do {
            try interfaceAddress(on: interface, among: InterfaceAddress.all()).removeLeftover()
        } catch let error as SystemError {
            throw Failure(.failure, error.description)
        }
    }

    /// Returns the interface and the prefix length for the address.
    ///
    /// On an interface that is already in the network, the address gets a prefix of its own (/32 or
    /// /128). With the prefix of the network it could become the source address of this host, or
    /// take the route of the network along when it is removed. Another virtual IP does not
    /// count, because it can be removed first.
    ///
    /// - Parameter interface: its name; empty for the interface whose network contains the address.
    func interfaceAddress(
        on interface: String,
        among present: [InterfaceAddress]
    ) throws -> InterfaceAddress {
        let inNetwork = present.filter { !$0.has(address) && $0.isInNetwork(of: address) }
        var names = Array(Set(inNetwork.map(\.interface))).sorted()
        if !interface.isEmpty { names = [interface] }
        guard let name = names.first, names.count == 1 else {
            let found =
                names.isEmpty
                ? "no network interface of this host is in the network of \(address.host)"
                : "\(names.joined(separator: " and ")) are all in the network of \(address.host)"
            let file = "/etc/electd/address/\(address.host)-\(prefixLength).conf"
            throw Failure(
                .configuration,
                "\(found): name the interface with --interface, or with INTERFACE= in \(file)"
            )
        }
        let index = try InterfaceAddress.index(of: name)
        let leftover = present.first { $0.index == index && $0.has(address) && $0.isFloating }
        let isInNetwork = inNetwork.contains { $0.index == index && !$0.isFloating }
        return InterfaceAddress(
            interface: name,
            index: index,
            address: address,
            prefixLength: leftover?.prefixLength
                ?? (isInNetwork ? (address.isIPv4 ? 32 : 128) : prefixLength)
        )
    }
}

extension InterfaceAddress {
    /// Identifies the address in reports to electd and to `electctl run`. It uses the index, because
    /// an interface can have several names.
    var name: String { "\(address.host.prefix { $0 != "%" })%\(index)" }

    /// The entries of this address on its interface, with any prefix length.
    private func entries() throws(SystemError) -> [InterfaceAddress] {
        try Self.all().filter { $0.index == index && $0.has(address) }
    }

    func removeLeftover() throws(SystemError) {
        for entry in try entries() where entry.isFloating { try entry.remove() }
    }

    func refuseIfConfigured() throws {
        if try entries().allSatisfy(\.isFloating) { return }
        throw Failure(
            .configuration,
            "\(address.host) is already on \(interface), and electd did not add it: remove it "
                + "from the network configuration or keepalived, or choose another address"
        )
    }
}
