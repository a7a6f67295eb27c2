// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Glibc
import JobTypes
import Linux
import SystemPackage

/// Keeps an address on an interface while the lease page says that this host leads.
///
///      lease seen                     removed       end of the lease
///         |──────────────────────────────|── an eighth ──|──── up to 2 s ────|
///                                                           removed by the kernel
///
/// If this process is killed or stopped, electd-guard.service or an `AddressGuard` removes the
/// address. The last resort is the kernel, which can only count in whole seconds.
struct AddressHolder: ~Copyable {
    private let virtualIP: InterfaceAddress
    private let pagePath: String
    /// Reports a lost carrier to electd. Hosts without systemd need this, because they have no
    /// electd-switch to watch the carrier.
    private let readiness: ReadyReporter
    /// Tells electd that the address is on this host, so that a hand-over waits for its removal.
    /// Set only under `electctl run`: electd-switch checks a unit's address itself, and a
    /// standalone holder is never told to stop, so the wait would be in vain.
    private let presence: AddressReporter?
    private var page: LeasePageReader?
    private let signals: SignalSource
    private let changes: InterfaceChanges
    private var timer: BootTimer
    private let log: (String) -> Void
    private let notifier = Notifier(mayBeWrapped: true)
    private var isHeld = false
    private var announcementCount = 0
    private var announcedAt = Instant.zero

    /// Announcements begin with a burst, because some get lost. They never end, because a former
    /// leader that was paused may still answer an old request of a client.
    private static let burst = (count: 5, interval: TimeSpan.milliseconds(100))
    private static let announcementInterval = TimeSpan.seconds(5)
    private static let idlePollInterval = TimeSpan.milliseconds(100)

    init(_ virtualIP: InterfaceAddress, socket: String, log: @escaping (String) -> Void)
        throws(SystemError)
    {
        let signals = try SignalSource([SIGTERM, SIGINT])
        let changes = try InterfaceChanges()
        let timer = try BootTimer()
        self.virtualIP = virtualIP
        self.log = log
        pagePath = LeasePageReader.path(beside: socket)
        readiness = ReadyReporter(socket: socket)
        presence = AddressGuard.isUnderRun ? AddressReporter(socket: socket) : nil
        self.signals = signals
        self.changes = changes
        self.timer = timer
    }

    mutating func run() throws {
        defer { try? remove() }
        if !AddressGuard.register(virtualIP) {
            log(
                "\(command: "electctl run") cannot remove \(virtualIP.address.host), so two hosts may have it "
                    + "if this process is killed: give 'run' and 'hold-address' the same user, "
                    + "capabilities and namespaces"
            )
        }
        var pollAt = Instant.zero
        while true {
            let now = Instant.now()
            if now >= pollAt { pollAt = try poll(now) }
            if let presence, now >= presence.due { presence.report(virtualIP.name) }
            let due = isHeld ? min(pollAt, announce(now)) : pollAt
            // Extend systemd's watchdog by the rest of the lease, so that a stall that the lease
            // survives does not cause the address to be removed.
            notifier.sendDueNotifications(at: now, extraTime: leaseLeft(now))
            try timer.arm(at: min(due, notifier.due, presence?.due ?? .never))
            let descriptors = [signals.descriptor, changes.descriptor, timer.descriptor]
            waitForInput(at: descriptors.map { $0.rawValue })
            if try signals.next() != nil { return }
            if try changes.drainAndCheck(interface: virtualIP.index) {
                announcementCount = 0
                pollAt = now
            }
            timer.acknowledge()
        }
    }

    private mutating func poll(_ now: Instant) throws -> Instant {
        let host = virtualIP.address.host
        let failure = InterfaceAddress.linkFailure(of: virtualIP.interface)
        readiness.report(
            failure.map { "\(host) needs \(virtualIP.interface): \($0)" },
            of: "address"
        )
        if let removeAt = removalTime(now) {
            if !isHeld {
                try virtualIP.refuseIfConfigured()
                // Ignore a read-only /proc/sys. Removing this address may then remove other virtual
                // IPs too, but their holders add them again at once.
                try? virtualIP.promoteSecondaries()
                presence?.report(virtualIP.name)
            }
            // Give the address a lifetime that ends at least half a second after the next poll.
            try virtualIP.set(seconds: Int((removeAt - now + .milliseconds(1500)).wholeSeconds))
            if !isHeld { log("\(host) is on \(virtualIP.interface): this host leads") }
            if !isHeld {
                isHeld = true
                announcementCount = 0
            }
            return removeAt
        }
        if isHeld {
            try remove()
            log("\(host) is removed from \(virtualIP.interface): this host no longer leads")
        }
        return now + Self.idlePollInterval
    }

    private mutating func remove() throws(SystemError) {
        try isHeld ? virtualIP.remove() : virtualIP.removeLeftover()
        isHeld = false
        presence?.report(nil)
    }

    /// The time to remove the address unless the lease is renewed; nil if this host does not lead.
    private mutating func removalTime(_ now: Instant) -> Instant? {
        if page == nil { page = try? LeasePageReader(path: pagePath) }
        guard let fields = page?.leaseForRunningJob() else { return nil }
        let removeAt = fields.jobEnd().killAt
        return removeAt > now ? removeAt : nil
    }

    private mutating func leaseLeft(_ now: Instant) -> TimeSpan {
        guard isHeld, let fields = page?.readForRunningJob() else { return .zero }
        return max(.zero, Instant(fields.validUntil) - now)
    }

    /// When the next announcement is due. A change of the interface restarts the burst, but does
    /// not skip the interval.
    private var announceAt: Instant {
        announcedAt
            + (announcementCount < Self.burst.count
                ? Self.burst.interval : Self.announcementInterval)
    }

    /// Returns the time of the next announcement.
    private mutating func announce(_ now: Instant) -> Instant {
        guard now >= announceAt else { return announceAt }
        do throws(SystemError) {
            if let sender = try virtualIP.hardwareAddress() {
                let announcement = AddressAnnouncement(
                    of: virtualIP.address,
                    at: sender,
                    isRouter: virtualIP.isRouter
                )
                try virtualIP.send(
                    announcement.payload,
                    type: announcement.type,
                    to: announcement.destination
                )
            }
        } catch {
            // If the interface is down, the address is announced again when the interface is up.
            if announcementCount == 0 { log("cannot announce \(virtualIP.address.host): \(error)") }
        }
        announcementCount += 1
        announcedAt = now
        return announceAt
    }
}
