// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes
import JobRules
import JobTypes
import Linux
import SystemPackage

/// Reads the files of electd-switch and the guard whenever the kernel reports a change. It also polls
/// them slowly, because the directory may not exist yet, or the limit of watches may be reached.
struct SwitchFileReader: ~Copyable {
    private let directory: String
    private let changes: DirectoryChanges
    private var isWatched = false
    private var readAt: Instant?
    private(set) var files = JobFiles()
    /// The connection over which electd-switch holds the leadership, or waits for it.
    private(set) var connection: UInt64?
    private var connections: [UInt64] = []
    private var reportText = ""
    private var hasChanged = false

    init(in directory: String) {
        self.directory = directory
        changes = DirectoryChanges(directory)
    }

    /// Readable after a change; nil if the kernel has refused an inotify instance.
    var descriptor: FileDescriptor? {
        changes.descriptor < 0 ? nil : FileDescriptor(rawValue: changes.descriptor)
    }

    private var pollInterval: TimeSpan {
        isWatched || (files.units == .none && !files.hasJob) ? .seconds(1) : .milliseconds(100)
    }

    /// When the event loop should read the files again.
    var pollAt: Instant { readAt.map { $0 + pollInterval } ?? .zero }

    /// When the event loop must wake up to poll the files. Heartbeats usually wake it earlier.
    var deadline: Instant? { files.units == .none ? nil : pollAt + pollInterval / 2 }

    mutating func recordChange() { hasChanged = true }

    /// Reads the files that may have changed, and finds the connection of electd-switch.
    ///
    /// - Parameters:
    ///   - connections: those of all programs that hold the leadership, or wait for it.
    ///   - isEndingJob: whether a hand-over waits for the job.
    mutating func refresh(
        connections: [UInt64],
        isEndingJob: Bool,
        process: (UInt64) -> Int32?,
        at now: Instant
    ) {
        let isPollDue = pollAt <= now
        let readsAll = hasChanged || isPollDue
        if readsAll {
            isWatched = changes.clear()
            hasChanged = false
        }
        let hasNewConnections = connections != self.connections
        if hasNewConnections {
            let switchPID = text(of: .pid).flatMap { SwitchProcess(text: $0).id }
            self.connections = connections
            connection = connections.first { switchPID != nil && process($0) == switchPID }
        }
        // Do not rely on inotify where safety is at stake: electd-switch may write its list of
        // running units and die before the notification has been handled.
        if readsAll || hasNewConnections || isEndingJob || !isWatched { readUnits(at: now) }
        if readsAll { readReport(evenIfUnchanged: isPollDue) }
        if isPollDue { readAt = now }
    }

    private mutating func readUnits(at now: Instant) {
        var new = files
        new.updateUnits(
            listed: text(of: .units).map { [UnitName](text: $0) },
            isGateOpen: has(.permitted),
            undemoted: text(of: .undemoted).map { [UnitName](text: $0) },
            version: { version(of: $0.file) },
            at: now
        )
        files = new
    }

    private mutating func readReport(evenIfUnchanged: Bool) {
        let text = text(of: .report) ?? ""
        guard text != reportText || evenIfUnchanged else { return }
        let report = text == reportText ? files.report : UnitReport(text: text)
        let instance = Instance.current
        let hasGenerator = directory == SwitchFile.directory(runtime: instance.runtimeDirectory)
        reportText = text
        files.recordReport(
            report,
            isSwitchConnected: connection != nil,
            generatorFoundJob: hasGenerator
                ? FileSystem.exists("/run/systemd/generator/\(instance.jobMarkerFile)") : nil
        )
    }

    /// The contents of a file; nil if it does not exist. A file that cannot be read, for example
    /// for lack of descriptors, counts as empty.
    private func text(of file: SwitchFile) -> String? {
        guard has(file) else { return nil }
        let bytes = try? File.contents(path(of: file), limit: 1 << 20)
        return String(decoding: bytes ?? [], as: UTF8.self)
    }

    /// The time of the last write. It is only compared for equality, so a step of the clock is harmless.
    private func version(of file: SwitchFile) -> Int? {
        guard let time = try? FileSystem.status(of: path(of: file)).modified else { return nil }
        return time.seconds &* 1_000_000_000 &+ time.nanoseconds
    }

    /// Whether the file exists. If the directory cannot be searched, `units` is assumed to exist,
    /// because units may be running and a hand-over must wait for them.
    private func has(_ file: SwitchFile) -> Bool {
        let error = FileSystem.lookupError(path(of: file))
        return error == nil || (error == .permissionDenied && file == .units)
    }

    private func path(of file: SwitchFile) -> String { "\(directory)/\(file.rawValue)" }
}
