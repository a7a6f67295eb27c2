// SPDX-License-Identifier: Apache-2.0

internal import ElectTypes
internal import Glibc
internal import Jobs
internal import Linux

/// The last reading of the companion's files. Programs may call the daemon far more often than
/// those files should be read.
struct CompanionFiles {
    private let directory: String
    /// Whether the file `units` exists.
    private(set) var mayRun = false
    private(set) var isGateOpen = false
    /// Whether the leader's target has units on this host.
    private(set) var hasJob = false
    private(set) var report = UnitReport([])
    /// The connection over which the companion holds the leadership, or waits for it.
    private(set) var connection: UInt64?
    private(set) var readAt = (gate: Instant.zero, report: Instant.zero, job: Instant.zero)
    private var reportText = ""
    private var connections: [UInt64] = []

    /// How often a leader with units reads the report.
    static let reportInterval = Span.milliseconds(25)

    init(in directory: String) { self.directory = directory }

    /// - Parameter process: returns the process of a connection.
    mutating func findCompanion(among connections: [UInt64], process: (UInt64) -> Int32?) {
        guard connections != self.connections else { return }
        self.connections = connections
        let companion = Int32(text(of: .pid).filter(\.isNumber))
        connection = connections.first { companion != nil && process($0) == companion }
    }

    /// - Parameter isEnding: whether a hand-over waits, which needs the present state.
    mutating func read(leads: Bool, isEnding: Bool, at now: Instant) {
        if isEnding || now - readAt.gate >= .milliseconds(1) {
            (mayRun, readAt.gate) = (has(.units), now)
            isGateOpen = mayRun && has(.permitted)
        }
        let isJobDue = now - readAt.job >= .seconds(1)
        if isJobDue || (leads && hasJob && now - readAt.report >= Self.reportInterval) {
            let text = text(of: .report)
            if text != reportText { report = UnitReport(text: text) }
            (reportText, readAt.report) = (text, now)
        }
        if isJobDue { (hasJob, readAt.job) = (findJob(), now) }
    }

    /// A connected companion knows best. An older one names no target and sends no reports, so none
    /// are expected of it. Without a companion the report may be old, so the generator decides, if
    /// it knows this directory and target.
    private func findJob() -> Bool {
        let target = report.all(.target).first?.unit
        guard connection == nil, directory == SwitchFile.directory(),
            target == nil || (target == Side.leader.target && !mayRun)
        else { return target != nil }
        return unsafe access("/run/systemd/generator/\(SwitchFile.jobMark)", F_OK) == 0
    }

    // These read the file at once.

    func has(_ file: SwitchFile) -> Bool { unsafe access(path(of: file), F_OK) == 0 }

    /// The guard writes its verdict five times a second. An old one may be from a guard that has died.
    func isFresh(_ file: SwitchFile) -> Bool {
        var status = stat()
        return unsafe stat(path(of: file), &status) == 0 && time(nil) - status.st_mtim.tv_sec <= 2
    }

    /// Empty if the companion has not written the file.
    func text(of file: SwitchFile) -> String {
        String(decoding: (try? File.contents(path(of: file), limit: 1 << 20)) ?? [], as: UTF8.self)
    }

    private func path(of file: SwitchFile) -> String { "\(directory)/\(file.rawValue)" }
}
