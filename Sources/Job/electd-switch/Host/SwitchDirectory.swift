// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import JobRules
import JobTypes
import Linux
import Systemd

/// Reads and writes the files of `SwitchFile`, for electd-switch and the guard.
struct SwitchDirectory: ~Copyable {
    private let directory: Directory
    private let undo: Directory
    private let runtime: String

    init(runtime: String) throws(SystemError) {
        let directory = try Directory.open(SwitchFile.directory(runtime: runtime))
        let undo = try Directory.create(SwitchFile.undo.path(runtime: runtime), mode: 0o755)
        self.directory = directory
        self.undo = undo
        self.runtime = runtime
    }

    var report: UnitReport? { read(.report) }

    var escapedWork: EscapedWork { read(.containers) ?? EscapedWork() }

    var state: SwitchState {
        var state = SwitchState()
        state.listed = read(.units)
        state.markers = markers
        state.escapedWork = escapedWork
        state.fence = read(.fence) ?? Fence()
        state.isFenced = has(.fenced)
        state.hasReportedFailedDemotion = has(.undemoted)
        for unit in state.markers.keys {
            state.invocations[unit] = SymbolicLink.target(of: unit.invocationLink)
        }
        for side in Side.allCases {
            state.environments[side] = read(side.environment)
            state.gates[side] = read(side.gate)
        }
        state.opening = read(.opening)
        state.notes = read(.notes) ?? [:]
        return state
    }

    private var markers: [UnitName: Marker] {
        var markers: [UnitName: Marker] = [:]
        for name in entries(of: undo.path)
        where Marker.fileName(of: UnitName(name.stem)) == name {
            if let text = contents(of: "\(undo.path)/\(name)") {
                markers[UnitName(name.stem)] = Marker(text: text)
            }
        }
        return markers
    }

    func prepare(epoch: UInt64) throws(SystemError) {
        try write(.opening, OpenGate(epoch: epoch, since: monotonicMicroseconds()))
    }

    func open(_ side: Side) throws(SystemError) {
        guard side == .leader else {
            return try write(side.gate, OpenGate(epoch: 0, since: monotonicMicroseconds()))
        }
        do {
            try directory.rename(SwitchFile.opening.rawValue, to: side.gate.rawValue)
        } catch {
            if has(.opening) { throw error }
        }
    }

    func close(_ side: Side) throws(SystemError) {
        if side == .leader { try remove(.opening) }
        try remove(side.gate)
    }

    func mark(_ unit: UnitName, _ marker: Marker?) throws(SystemError) {
        let name = Marker.fileName(of: unit)
        guard let marker else { return try undo.removeIfPresent(name) }
        try undo.replace(name, with: Array(marker.text.utf8), mode: 0o644, durable: false)
    }

    func removeVerdict() throws(SystemError) {
        try remove(.ended)
        try remove(.killable)
    }

    func clearDemotion() throws(SystemError) {
        try remove(.undemoted)
        try removeVerdict()
        guard has(.fenced) else { return }
        let state: SwitchState = state
        for unit in state.markers.keys where state.hasFenced(unit) { try mark(unit, nil) }
        try remove(.fenced)
    }

    /// Kills the services that may still be primaries, and records it if they are gone within 100 ms.
    ///
    /// The state is read again, so that a caller that has stalled spares a service whose demotion has
    /// succeeded meanwhile. That cannot block, because the files are in memory, and a pipe is not read.
    func fence() {
        let state: SwitchState = state
        let units: [UnitName] = state.servicesToFence
        guard !units.isEmpty else { return }
        let groups = ControlGroups(of: units)
        // Wait only for the current processes to end. The group may never be seen empty, because
        // systemd can restart the service at once.
        let killed = Set(groups.processes)
        groups.kill()
        for _ in 0..<50 {
            if killed.isDisjoint(with: groups.processes) {
                // The file may exist, because the guard and electd-switch can fence at once.
                _ = try? directory.create(SwitchFile.fenced.rawValue, mode: 0o644)
                return log(
                    .warning,
                    "\(state.reasonToFence): killed \(units.joined(separator: " "))"
                )
            }
            sleep(for: .milliseconds(2))
        }
    }

    func has(_ file: SwitchFile) -> Bool { (try? directory.contains(file.rawValue)) ?? false }

    private func read<Contents: FileContents>(_ file: SwitchFile) -> Contents? {
        has(file) ? contents(of: file.path(runtime: runtime)).map(Contents.init(text:)) : nil
    }

    func write(_ file: SwitchFile, _ contents: some FileContents) throws(SystemError) {
        let bytes = Array(contents.text.utf8)
        try directory.replace(file.rawValue, with: bytes, mode: 0o644, durable: false)
    }

    func remove(_ file: SwitchFile) throws(SystemError) {
        try directory.removeIfPresent(file.rawValue)
    }
}
