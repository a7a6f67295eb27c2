// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import ElectClient
import ElectTypes
import Glibc
import Linux

struct HoldAddressCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hold-address",
        abstract: "Keep an IP address on a network interface while this host leads.",
        discussion: """
            Runs until SIGTERM or SIGINT. electd-address@.service runs this command; see \
            electd-address(8).
            """
    )

    @OptionGroup var socket: SocketOption
    @Option(
        help: ArgumentHelp(
            "The network interface. Default: the one whose network contains the address.",
            valueName: "name"
        )
    )
    var interface = ""
    @Flag(help: "Remove the address if an earlier run left it, and exit.") var remove = false
    @Argument(
        help: ArgumentHelp("The address and the length of its network prefix: 10.0.0.100/24."),
        transform: { text in
            guard let address = FloatingAddress(text) else {
                throw ValidationError(
                    "'\(text)' is not an address with a prefix length: write 10.0.0.100/24"
                )
            }
            return address
        }
    )
    var address: FloatingAddress

    func run() throws {
        do {
            let place = try address.place(on: interface, among: InterfaceAddress.all())
            if remove { return try place.removeLeftover() }
            try place.refuseIfConfigured()
            var holder = try AddressHolder(place, socket: socket.path)
            try holder.run()
        } catch let error as SystemError {
            throw Failure(.failure, error.description)
        }
    }
}

struct FloatingAddress: Equatable {
    var address: SocketAddress
    var prefixLength: Int

    init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, parts[1].allSatisfy(\.isNumber), let length = Int(parts[1]),
            let address = SocketAddress(numericHost: String(parts[0]), port: 0),
            (1...(address.isIPv4 ? 32 : 128)).contains(length)
        else { return nil }
        (self.address, prefixLength) = (address, length)
    }

    /// Returns the interface and the prefix length for the address.
    ///
    /// On an interface that is already in the network, the address gets a prefix of its own (/32 or
    /// /128). With the prefix of the network it could become the source address of this host, or
    /// take the route of the network along when it is removed. Another floating address does not
    /// count, because it can be removed first.
    ///
    /// - Parameter interface: its name; empty for the interface whose network contains the address.
    func place(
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
        let left = present.first { $0.index == index && $0.has(address) && $0.isFloating }
        let isInNetwork = inNetwork.contains { $0.index == index && !$0.isFloating }
        return InterfaceAddress(
            interface: name,
            index: index,
            address: address,
            prefixLength: left?.prefixLength
                ?? (isInNetwork ? (address.isIPv4 ? 32 : 128) : prefixLength)
        )
    }
}

extension InterfaceAddress {
    /// The entries of this address on its interface, with any prefix length.
    private func entries() throws(SystemError) -> [InterfaceAddress] {
        try Self.all().filter { $0.index == index && $0.has(address) }
    }

    fileprivate func removeLeftover() throws(SystemError) {
        for entry in try entries() where entry.isFloating { try entry.remove() }
    }

    fileprivate func refuseIfConfigured() throws {
        if try entries().allSatisfy(\.isFloating) { return }
        throw Failure(
            .configuration,
            "\(address.host) is already on \(interface), and electd did not add it: remove it "
                + "from the network configuration or keepalived, or choose another address"
        )
    }
}

/// Keeps an address on an interface while the lease page says that this host leads.
///
///      lease seen                     removed       end of the lease
///         |──────────────────────────────|── an eighth ──|──── up to 2 s ────|
///                                                           removed by the kernel
///
/// If this process is killed or stopped, the kernel removes the address, which it can only do in
/// whole seconds.
struct AddressHolder: ~Copyable {
    private let place: InterfaceAddress
    private let pagePath: String
    /// For hosts without systemd. Otherwise electd-switch watches the carrier.
    private let readiness: ReadyReporter
    private var page: LeasePageReader?
    private let signals: SignalSource
    private let changes: InterfaceChanges
    private var timer: BootTimer
    private var poller: Poller
    private var isHeld = false
    private var announced = 0
    private var announcedAt = Instant.zero

    /// The pause before each announcement. There are several, because some get lost.
    private static let pauses: [Span] = [0, 100, 100, 100, 100, 5_000].map(Span.milliseconds)
    private static let pauseWithoutLease = Span.milliseconds(100)

    init(_ place: InterfaceAddress, socket: String) throws(SystemError) {
        let signals = try SignalSource([SIGTERM, SIGINT])
        let changes = try InterfaceChanges()
        let timer = try BootTimer()
        let poller = try Poller()
        try poller.add(signals.descriptor, .readable, token: 0)
        try poller.add(changes.descriptor, .readable, token: 1)
        try poller.add(timer.descriptor, .readable, token: 2)
        self.place = place
        pagePath = LeasePageReader.path(beside: socket)
        readiness = ReadyReporter(socket: socket)
        self.signals = signals
        self.changes = changes
        self.timer = timer
        self.poller = poller
    }

    mutating func run() throws {
        defer { try? isHeld ? place.remove() : place.removeLeftover() }
        var lookAt = Instant.zero
        while true {
            let now = Instant.now()
            if now >= lookAt {
                let isFirst = lookAt == .zero
                lookAt = try look(now)
                if isFirst { notifyReady() }
            }
            try timer.arm(at: isHeld ? min(lookAt, announce(now)) : lookAt)
            for ready in try poller.wait() {
                switch ready.token {
                case 0: return
                case 1: if try changes.concern(place.index) { (announced, lookAt) = (0, now) }
                default: timer.acknowledge()
                }
            }
        }
    }

    private mutating func look(_ now: Instant) throws -> Instant {
        let host = place.address.host
        let failure = InterfaceAddress.linkFailure(of: place.interface)
        readiness.report(failure.map { "\(host) needs \(place.interface): \($0)" }, of: "address")
        if let removeAt = removalTime(now) {
            if !isHeld {
                try place.refuseIfConfigured()
                // If /proc/sys is read-only, another holder adds its address again at once.
                try? place.promoteSecondaries()
            }
            // At least half a second longer than until the next look.
            try place.set(seconds: Int((removeAt - now + .milliseconds(1500)).wholeSeconds))
            if !isHeld { standardError("\(host) is on \(place.interface): this host leads") }
            if !isHeld { (isHeld, announced) = (true, 0) }
            return removeAt
        }
        if isHeld {
            try place.remove()
            standardError("\(host) is removed from \(place.interface): this host no longer leads")
            isHeld = false
        }
        return now + Self.pauseWithoutLease
    }

    /// The time to remove the address unless the lease is renewed; nil if this host does not lead.
    private mutating func removalTime(_ now: Instant) -> Instant? {
        if page == nil { page = try? LeasePageReader(path: pagePath) }
        guard page?.lease() != nil, let fields = page?.read(), fields.answer == .leader else {
            return nil
        }
        let removeAt = fields.jobEnd().killAt
        return removeAt > now ? removeAt : nil
    }

    private mutating func announce(_ now: Instant) -> Instant {
        guard announced < Self.pauses.count else { return .never }
        // Two announcements have a pause between them, even after a change of the interface.
        let pause = announced == 0 ? Self.pauses[1] : Self.pauses[announced]
        guard now >= announcedAt + pause else { return announcedAt + pause }
        do throws(SystemError) {
            if let sender = try place.hardwareAddress() {
                let announcement = Announcement(
                    of: place.address,
                    at: sender,
                    isRouter: place.isRouter
                )
                try place.send(
                    announcement.payload,
                    type: announcement.type,
                    to: announcement.destination
                )
            }
        } catch {
            // If the interface is down, the address is announced again when the interface is up.
            if announced == 0 { standardError("cannot announce \(place.address.host): \(error)") }
        }
        announced += 1
        announcedAt = now
        return announced < Self.pauses.count ? now + Self.pauses[announced] : .never
    }

    private func notifyReady() {
        guard let path = unsafe getenv("NOTIFY_SOCKET"),
            let manager = try? UnixDatagram(to: unsafe String(cString: path))
        else { return }
        _ = manager.send(Array("READY=1".utf8))
    }
}

/// Tells all neighbours which network card now has an IP address: an ARP announcement (RFC 5227,
/// section 3) or an unsolicited neighbour advertisement (RFC 4861, section 7.2.6).
struct Announcement {
    let payload: [UInt8]
    let type: UInt16
    let destination: [UInt8]

    /// - Parameter isRouter: clients drop their routes through a host that denies being a router.
    init(of address: SocketAddress, at sender: [UInt8], isRouter: Bool = false) {
        if address.isIPv4 {
            let host = Array(bytes(address.low).suffix(4))
            // Ethernet, IPv4, their lengths, request; sender, and target as in RFC 5227.
            payload =
                [0, 1, 8, 0, 6, 4, 0, 1] + sender + host + [0, 0, 0, 0, 0, 0] + host
            type = 0x0806
            destination = [UInt8](repeating: 0xff, count: 6)
            return
        }
        let host = bytes(address.high) + bytes(address.low)
        let allNodes: [UInt8] = [0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]
        // Override, and perhaps Router.
        let flags: UInt8 = isRouter ? 0xa0 : 0x20
        // Type 136, flags, target, and the option with the link-layer address.
        var message = [136, 0, 0, 0, flags, 0, 0, 0] + host + [2, 1] + sender
        let length: [UInt8] = [0, UInt8(message.count)]
        let sum = checksum(host + allNodes + [0, 0] + length + [0, 0, 0, 58] + message)
        message.replaceSubrange(2..<4, with: [UInt8(sum >> 8), UInt8(sum & 0xff)])
        // Version 6, the length, next header ICMPv6, hop limit 255.
        payload = [0x60, 0, 0, 0] + length + [58, 255] + host + allNodes + message
        type = 0x86dd
        destination = [0x33, 0x33, 0, 0, 0, 1]
    }
}

/// The Internet checksum (RFC 1071) of an even number of bytes.
private func checksum(_ bytes: [UInt8]) -> UInt16 {
    var sum = stride(from: 0, to: bytes.count, by: 2).reduce(UInt32(0)) { sum, index in
        sum + UInt32(bytes[index]) << 8 + UInt32(bytes[index + 1])
    }
    while sum > 0xffff { sum = sum & 0xffff + sum >> 16 }
    return ~UInt16(sum)
}

private func bytes(_ number: UInt64) -> [UInt8] {
    (0..<8).map { UInt8(truncatingIfNeeded: number >> UInt64(56 - 8 * $0)) }
}
