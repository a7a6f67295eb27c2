// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Linux
import Testing

@testable import VirtualIP

@Suite("A floating address")
struct AddressTests {
    private func entry(
        _ interface: String,
        _ index: UInt32,
        _ address: String,
        _ length: Int
    ) throws -> InterfaceAddress {
        InterfaceAddress(
            interface: interface,
            index: index,
            address: try #require(SocketAddress(numericHost: address, port: 0)),
            prefixLength: length
        )
    }

    /// The place of an address on a host whose interface `lo` has number 1.
    private func place(
        _ text: String,
        interface: String = "",
        among present: [InterfaceAddress]
    ) throws -> String {
        let address = try VirtualAddress(parsing: text)
        do {
            let place = try address.interfaceAddress(on: interface, among: present)
            return "\(place.address.host)/\(place.prefixLength) on \(place.interface)"
        } catch let failure as Failure {
            return "\(failure.status.rawValue): \(failure.message)"
        }
    }

    @Test(
        "an address without a valid prefix length is refused",
        arguments: [
            "", "/", "10.0.0.1", "10.0.0.1/", "/24", "10.0.0.1/33", "10.0.0.1/0", "10.0.0.1/-1",
            "10.0.0.1/24/24", "10.0.0/24", "fd00::1/129", "db1/24", "10.0.0.1/+4", "10.0.0.1/²",
        ]
    )
    func malformed(_ text: String) { #expect((try? VirtualAddress(parsing: text)) == nil) }

    @Test("on an interface of the same network the address gets its own prefix")
    func inNetwork() throws {
        let present = [
            try entry("eth0", 7, "192.0.2.1", 24), try entry("lo", 1, "10.0.0.1", 16),
            try entry("eth0", 7, "fd01::1", 64), try entry("lo", 1, "fd00::1", 64),
        ]
        #expect(try place("10.0.0.100/24", among: present) == "10.0.0.100/32 on lo")
        #expect(try place("fd00::100/64", among: present) == "fd00::100/128 on lo")
    }

    @Test("an address that an earlier run left keeps its prefix")
    func leftOver() throws {
        var present = [try entry("lo", 1, "10.0.0.100", 24), try entry("lo", 1, "10.0.0.1", 24)]
        present[0].isFloating = true
        #expect(try place("10.0.0.100/24", among: present) == "10.0.0.100/24 on lo")
        #expect(
            try place("10.0.0.100/24", among: [present[0]]).hasPrefix("78: no network interface")
        )
    }

    @Test("on an interface of another network the address keeps its prefix length")
    func named() throws {
        let present = [try entry("eth0", 7, "10.0.0.1", 24), try entry("lo", 1, "127.0.0.1", 8)]
        #expect(
            try place("10.0.0.100/24", interface: "lo", among: present) == "10.0.0.100/24 on lo"
        )
    }

    @Test("no interface or two for the network is an error with advice")
    func ambiguous() throws {
        let advice =
            "name the interface with --interface, or with INTERFACE= in "
            + "/etc/electd/address/10.0.0.100-24.conf"
        let one = try entry("eth0", 7, "10.0.0.1", 24)
        #expect(
            try place("10.0.0.100/24", among: [try entry("lo", 1, "10.0.0.1", 32)])
                == "78: no network interface of this host is in the network of 10.0.0.100: \(advice)"
        )
        #expect(
            try place("10.0.0.100/24", among: [one, try entry("lo", 1, "10.0.0.2", 24), one])
                == "78: eth0 and lo are all in the network of 10.0.0.100: \(advice)"
        )
    }

    @Test("an IPv4 address is announced by ARP")
    func arp() throws {
        let address = try #require(SocketAddress(numericHost: "10.0.0.100", port: 0))
        let sent = AddressAnnouncement(of: address, at: [2, 0, 0, 0, 0, 7])
        #expect(sent.type == 0x0806 && sent.destination == [UInt8](repeating: 255, count: 6))
        #expect(
            sent.payload == [
                0, 1, 8, 0, 6, 4, 0, 1, 2, 0, 0, 0, 0, 7, 10, 0, 0, 100, 0, 0, 0, 0, 0, 0, 10, 0, 0,
                100,
            ]
        )
    }

    @Test("an IPv6 address is announced by a neighbour advertisement, with its checksum")
    func neighbourAdvertisement() throws {
        let address = try #require(SocketAddress(numericHost: "fd00::100", port: 0))
        let sent = AddressAnnouncement(of: address, at: [2, 0, 0, 0, 0, 7])
        #expect(sent.type == 0x86dd && sent.destination == [0x33, 0x33, 0, 0, 0, 1])
        // The checksum was computed by another program.
        #expect(
            sent.payload.count == 72
                && Array(sent.payload[40..<48]) == [136, 0, 88, 151, 32, 0, 0, 0]
        )
        #expect(Array(sent.payload.suffix(8)) == [2, 1, 2, 0, 0, 0, 0, 7])
    }
}
