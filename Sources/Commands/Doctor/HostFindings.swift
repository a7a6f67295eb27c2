// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import Election
import Linux

/// The source and rate of this host's clock, and the rates of the other members' clocks.
struct ClockSnapshot {
    var hosts: [MeasuredHost]
    var drift: UInt64
    /// How much faster the clock of this host runs than its hardware counts, in parts per billion.
    var rate: Int64
    var source: String?
    /// Whether this is a virtual machine. On arm64 the clock source does not reveal that.
    var isGuest = false

    /// Clock sources that a hypervisor provides, or the kernel's own ticks.
    private static let stoppable = ["kvm-clock", "xen", "hyperv_clocksource", "jiffies"]

    /// Looks for a clock that could make a host act on an expired lease.
    func examined() -> Examination {
        var findings: [Problem] = []
        var worst = (ppm: 0, error: 0)
        for host in hosts {
            guard let ppm = host.clockPPM else { continue }
            if abs(ppm) >= worst.ppm { worst = (abs(ppm), host.clockErrorPPM ?? 0) }
            // Allow for the error of the measurement, and for the permitted drift of both clocks.
            let sure = abs(ppm) - (host.clockErrorPPM ?? 0)
            if sure > 2 * Int(clamping: drift) {
                findings.addFault(
                    .clockApart,
                    "the clock of \(host.name) runs \(abs(ppm)) ppm \(ppm > 0 ? "faster" : "slower") than this "
                        + "host's, but the lease allows only \(drift) ppm each",
                    remedy:
                        "a lease is safe only if clocks run at similar rates, so make the time daemons of "
                        + "both hosts slew more slowly (chrony: maxslewrate)"
                )
            }
        }
        if UInt64(abs(rate)) > drift * 1000 {
            findings.addFault(
                .clockTurned,
                "this host's clock runs \(abs(rate / 1000)) ppm \(rate > 0 ? "faster" : "slower") than its hardware "
                    + "counts, but the lease allows only \(drift) ppm",
                remedy:
                    "a lease is safe only if clocks run at similar rates, so make the time daemon slew "
                    + "more slowly (chrony: maxslewrate)"
            )
        }
        if let source,
            Self.stoppable.contains(where: source.hasPrefix)
                || isGuest && source == "arch_sys_counter"
        {
            findings.addRemark(
                .clockStoppable,
                "the clock source is \(source): a virtual machine does not count the time while it is "
                    + "paused or moved, so it may act on a lease that has expired",
                remedy:
                    "use the epoch as a fencing token, so that your storage rejects a former leader; "
                    + "see FENCING in electd(7)"
            )
        }
        let others = hosts.count { $0.clockPPM != nil }
        let beside =
            others == 0
            ? "no other clock to compare with"
            : "rate within \(worst.ppm) ppm of \(counted(others, "other host")), ±\(worst.error) "
                + "ppm"
        let slew = "slewed by \(rate / 1000) ppm"
        return Examination(
            "clocks",
            summary: "\(source ?? "unknown source"), \(slew), \(beside)",
            findings
        )
    }

    static func here(_ hosts: [MeasuredHost]) -> ClockSnapshot {
        let path = "/sys/devices/system/clocksource/clocksource0/current_clocksource"
        return ClockSnapshot(
            hosts: hosts,
            drift: UInt64(ClockBound.slewed.ppm),
            rate: ClockRate.measured(),
            source: HostProbe.file(path),
            isGuest: HostProbe.program("systemd-detect-virt", "--vm") != nil
        )
    }
}

/// The rate of `CLOCK_BOOTTIME`, by which leases are counted. Time daemons slew this clock, and
/// adjtimex(2) does not show all of that. `CLOCK_MONOTONIC_RAW` counts the same hardware, and no
/// program can slew it.
enum ClockRate {
    /// Measures the error of the clock's rate in parts per billion, which takes 250 ms.
    static func measured() -> Int64 {
        let before = readings()
        sleep(for: .milliseconds(250))
        let after = readings()
        let raw = after.raw - before.raw
        return ((after.boot - before.boot) - raw) * 1_000_000_000 / max(raw, 1)
    }

    private static func readings() -> (raw: Int64, boot: Int64) {
        var best = (gap: Int64.max, raw: Int64(0), boot: Int64(0))
        for _ in 0..<5 {
            let before = BootClock.unslewed()
            let boot = BootClock.now()
            let after = BootClock.unslewed()
            if after - before < best.gap { best = (after - before, (before + after) / 2, boot) }
        }
        return (best.raw, best.boot)
    }
}

/// The measured delays, and the settings in milliseconds with which they are compared.
struct TimingSnapshot {
    var lease: UInt64
    var heartbeat: UInt64
    var measured: [Measured]

    private static let labels = ["sync": "disk syncs", "lateness": "scheduling delays"]

    func examined() -> Examination {
        func worst(_ name: String) -> UInt64? { measured.first { $0.name == name }?.worst }
        var findings: [Problem] = []
        if let sync = worst("sync"), sync > lease * 1_000_000 / 4 {
            findings.addFault(
                .slowDisk,
                "a disk sync in the state directory took \(roundedText(nanoseconds: sync)), more "
                    + "than a quarter of the lease of \(exactText(milliseconds: lease)); this delays a "
                    + "failover, because an election needs four syncs",
                remedy: "move the state directory to a faster disk, or run "
                    + "\(command: "electctl set lease=\(sync * 5 / 1_000_000)ms")"
            )
        }
        if let late = worst("lateness"), late > heartbeat * 1_000_000 {
            findings.addFault(
                .lateLoop,
                "electd had to wait \(roundedText(nanoseconds: late)) for the CPU, more than the "
                    + "\(exactText(milliseconds: heartbeat)) between two heartbeats; such stalls can "
                    + "cause a needless failover",
                remedy:
                    "reduce the load of this host, or give electd a real-time priority with the drop-in in "
                    + "/usr/share/doc/electd/examples, or set a longer lease"
            )
        }
        let summary = measured.filter { $0.name != "round_trip" }.compactMap { one in
            one.worst.map {
                "\(Self.labels[one.name] ?? one.name) up to \(roundedText(nanoseconds: $0))"
            }
        }
        let all = summary.isEmpty ? "nothing measured yet" : summary.joined(separator: ", ")
        return Examination("timing", summary: all, findings)
    }

    static func syncs(in directory: borrowing Directory) throws(SystemError) -> Measured {
        let file = try directory.createTemporary("doctor", mode: 0o600)
        var spans: [UInt64] = []
        do throws(SystemError) {
            for turn in 0..<16 {
                try file.write([UInt8](repeating: UInt8(turn), count: 4096), at: 0)
                let before = Instant.now()
                try file.sync()
                spans.append(UInt64(.now() - before))
            }
        } catch {
            try? directory.removeIfPresent(".doctor.new")
            throw error
        }
        try directory.removeIfPresent(".doctor.new")
        spans.sort()
        return Measured(
            name: "sync",
            count: spans.count,
            typical: spans[spans.count / 2],
            worst: spans.last
        )
    }
}

/// What /proc says about the daemon's process.
struct ProcessSnapshot {
    var users: [UInt32]
    var mayGainPrivileges: Bool
    var isSwappable: Bool
    var openFiles: Int?
    var oomScoreAdjustment: Int
    var hasRealTimePriority: Bool

    /// Looks for privileges and resource limits that are unsuitable for production. Missing hardening
    /// is only a remark, because it is normal for a daemon that was started by hand.
    func examined() -> Examination {
        let useService =
            "in production, use the packaged service, which prevents this: "
            + "\(command: "systemctl enable --now electd")"
        var findings: [Problem] = []
        if users.contains(0) {
            findings.addRemark(
                .processRoot,
                "electd runs as root, but does not need these privileges",
                remedy: useService
            )
        }
        if mayGainPrivileges {
            findings.addRemark(
                .processPrivileges,
                "electd runs without a sandbox and may gain privileges",
                remedy: useService
            )
        }
        if let files = openFiles, files < SocketLimit.openFiles {
            findings.addFault(
                .processFiles,
                "electd may open only \(files) files, but needs \(SocketLimit.openFiles) to serve "
                    + "\(SocketLimit.connections) programs at once",
                remedy:
                    "restart electd with LimitNOFILE=8192 in its unit's [Service], or after 'ulimit -n 8192'"
            )
        }
        if hasRealTimePriority, isSwappable {
            findings.addFault(
                .processSwappable,
                "electd has a real-time priority, but its memory is not locked, so swapping can "
                    + "still delay its heartbeats",
                remedy: "set LimitMEMLOCK=infinity beside CPUSchedulingPolicy= in the same drop-in"
            )
        }
        if oomScoreAdjustment > 0 {
            findings.addRemark(
                .processExpendable,
                "when memory runs out, the kernel's OOM killer prefers electd to other processes",
                remedy: useService
            )
        }
        let user = users.first.map { "electd runs as user \($0)" } ?? "unknown user"
        return Examination("process", summary: user, findings)
    }
}

extension ProcessSnapshot {
    init?(of process: Int32) {
        guard let files = ProcessFiles(of: process) else { return nil }
        self.init(
            users: files.users,
            mayGainPrivileges: files.mayGainPrivileges,
            isSwappable: files.isSwappable,
            openFiles: files.openFilesLimit,
            oomScoreAdjustment: files.oomScoreAdjustment,
            hasRealTimePriority: files.hasRealTimePriority
        )
    }
}
