// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import Jobs
import Linux
import Systemd

/// Reads and writes the files of `SwitchFile`, for the companion and the guard.
struct SwitchDirectory: ~Copyable {
    private let directory: Directory
    private let undo: Directory
    private let runtime: String

    /// Release 0.2.0 wrote both for each promotion, and either may be left.
    private static let markerSuffixes = [".stop", ".post"]

    init(runtime: String) throws(SystemError) {
        let directory = try Directory.open(SwitchFile.directory(runtime: runtime))
        let undo = try Directory.create(SwitchFile.undo.path(runtime: runtime), mode: 0o755)
        self.directory = directory
        self.undo = undo
        self.runtime = runtime
    }

    var state: SwitchState {
        var state = SwitchState()
        state.listed = read(.units)?.words
        state.markers = markers
        state.isFenced = has(.fenced)
        state.hasObjected = has(.undemoted)
        state.isUpgraded = has(.upgraded)
        state.inherited = read(.inherited)?.words ?? []
        for unit in state.markers.keys {
            // systemd keeps this link for the journal while the unit is active.
            let link = "/run/systemd/units/invocation:\(unit)"
            state.invocations[unit] = SymbolicLink.target(of: link)
        }
        for side in Side.allCases {
            state.environments[side] = read(side.environment)
            state.gates[side] = gate(in: side.gate)
        }
        (state.opening, state.notes) = (gate(in: .opening), notes)
        return state
    }

    private func gate(in file: SwitchFile) -> OpenGate? {
        guard let numbers = read(file)?.words.compactMap({ UInt64($0) }) else { return nil }
        return OpenGate(epoch: numbers.first ?? 0, since: numbers.last ?? 0)
    }

    private var notes: [String: UnitNote] {
        var notes: [String: UnitNote] = [:]
        for line in read(.notes)?.split(separator: "\n") ?? [] {
            let words = String(line).words
            guard words.count >= 6, let gate = UInt64(words[1]) else { continue }
            var note = UnitNote(gate: gate)
            (note.hasRun, note.isDaemon) = (words[2] == "true", words[3] == "true")
            note.end = UInt64(words[4]).map { .init(start: $0, isStop: words[5] == "true") }
            note.cause = words.dropFirst(6).first
            notes[words[0]] = note
        }
        return notes
    }

    func write(_ notes: [String: UnitNote]) throws(SystemError) {
        let lines = notes.map { unit, note in
            let end = note.end.map { "\($0.start) \($0.isStop)" } ?? "- -"
            return
                "\(unit) \(note.gate) \(note.hasRun) \(note.isDaemon) \(end) \(note.cause ?? "")"
        }
        try write(.notes, lines: lines.sorted())
    }

    private var markers: [String: Marker] {
        var markers: [String: Marker] = [:]
        for name in entries(of: undo.path) where Self.markerSuffixes.contains(where: name.hasSuffix)
        {
            guard let words = contents(of: "\(undo.path)/\(name)")?.words else { continue }
            let id = words.dropFirst().first ?? ""
            markers[name.stem] =
                switch words.first {
                case "undone": .undone(id)
                case "finished": .finished(id)
                default: .begun
                }
        }
        return markers
    }

    func prepare(epoch: UInt64) throws(SystemError) {
        try write(.opening, "\(epoch) \(monotonicMicroseconds())\n")
    }

    func open(_ side: Side) throws(SystemError) {
        guard side == .leader else { return try write(side.gate, "0 \(monotonicMicroseconds())\n") }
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

    func mark(_ unit: String, _ marker: Marker?) throws(SystemError) {
        var names = Self.markerSuffixes.map { unit + $0 }
        if let marker {
            let text =
                switch marker {
                case .undone(let id): "undone \(id)\n"
                case .begun: ""
                case .finished(let id): "finished \(id)\n"
                }
            try undo.replace(
                names.removeFirst(),
                with: Array(text.utf8),
                mode: 0o644,
                durable: false
            )
        }
        for name in names { try undo.removeIfPresent(name) }
    }

    func removeVerdict() throws(SystemError) {
        try remove(.ended)
        try remove(.killable)
    }

    func clearDemotion() throws(SystemError) {
        try remove(.undemoted)
        try removeVerdict()
        guard has(.fenced) else { return }
        for name in entries(of: undo.path) { try undo.removeIfPresent(name) }
        try remove(.fenced)
    }

    /// Kills the units of `Fence=`, and records it if their processes are gone within 100 ms.
    func fence() {
        guard let units = read(.fence)?.words, !units.isEmpty, !has(.fenced) else { return }
        let groups = ControlGroups(of: units)
        // systemd may restart the service before its group is seen empty.
        let killed = Set(groups.processes)
        groups.kill()
        for _ in 0..<50 {
            if killed.isDisjoint(with: groups.processes) {
                // The guard and the companion may both be here.
                _ = try? directory.create(SwitchFile.fenced.rawValue, mode: 0o644)
                return say(
                    4,
                    "a demotion has failed or is late: killed \(units.joined(separator: " "))"
                )
            }
            sleep(for: .milliseconds(2))
        }
    }

    func has(_ file: SwitchFile) -> Bool { (try? directory.contains(file.rawValue)) ?? false }

    func read(_ file: SwitchFile) -> String? {
        has(file) ? contents(of: file.path(runtime: runtime)) : nil
    }

    func write(_ file: SwitchFile, _ text: String) throws(SystemError) {
        try directory.replace(file.rawValue, with: Array(text.utf8), mode: 0o644, durable: false)
    }

    func write(_ file: SwitchFile, lines: [String]) throws(SystemError) {
        try write(file, lines.map { "\($0)\n" }.joined())
    }

    func remove(_ file: SwitchFile) throws(SystemError) {
        try directory.removeIfPresent(file.rawValue)
    }
}
