// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Linux
import RecordFormat
import StateStore
import SystemPackage

// How the setup commands write the files of a host, and set them aside.

extension SetupFiles {
    /// The first line of a configuration file that `create` or `join` has written.
    static let header = "# See electd.conf(5)."

    /// The prefixes of the lines that `create` and `join` write, or have written in any release.
    /// Other lines are the operator's.
    private static let ownLines = [
        "Name=", "Join=", "Address=", "Listen=0.0.0.0:", "Role=", "Label=\(ForgetAfter.label)=",
        "Lease=", "Heartbeat=", "MaxVoters=", "MoveAfter=30s",
    ]

    /// The drop-in that the setup commands write if a person or a playbook maintains the main file.
    var dropIn: String { "\(mainFile).d/setup.conf" }

    /// Whether `create` or `join` has written this configuration file.
    func isOwn(_ path: String) -> Bool {
        // Reading a pipe for a second time could block.
        guard [mainFile, dropIn].contains(path),
            (try? FileSystem.status(of: path))?.type == .regular,
            let file = try? TextFile(path: path)
        else { return false }
        return file.text.drop { $0.isWhitespace || $0 == "\u{FEFF}" }.hasPrefix(Self.header)
    }

    /// Whether this host has lost its record: the file is damaged, or electd has already set it
    /// aside and `state` belongs to a new identity.
    func hasLostRecord(beside state: HostState?) -> Bool {
        func has(_ name: String) -> Bool { (try? FileIdentity("\(statePath)/\(name)")) != nil }
        if state == nil { return has(StateFile.record.name) }
        // Ignore an old loss after a `leave`, since another member may have this host's name now.
        return has(StateFile.record.firstLostName) && !has(StateFile.identity.firstLeftName)
    }

    /// Whether an electd has locked the state directory.
    var isInUse: Bool {
        guard let directory = try? Directory.open(statePath) else { return false }
        do { try directory.lock() } catch { if case .locked = error { return true } }
        return false
    }

    /// Stops the service, and throws if an electd that was started in another way is still running.
    func stop(_ service: Service?) throws(Failure) {
        try service?.systemctl("stop")
        if isInUse {
            throw Failure(.refused, "electd uses \(statePath): stop it, and repeat this command")
        }
    }

    /// Renames the state, the key, and the configuration that the setup commands have written.
    /// Returns whether there were any such files. electd must be stopped.
    ///
    /// The configuration is renamed last, because an interrupted command needs it to find the other
    /// files when it is repeated.
    @discardableResult
    func setAside() throws(Failure) -> Bool {
        let own = [dropIn, mainFile].filter(isOwn)
        let stateFiles = StateFile.allCases.map { "\(statePath)/\($0.name)" }
        let all = stateFiles + [configuration.clusterKeyPath]
        do throws(SystemError) {
            var count = 1
            var found = [String]()
            while (all + own).contains(where: { (try? FileIdentity("\($0).left.\(count)")) != nil })
            {
                count += 1
            }
            for path in all where try FileIdentity(path) != nil { found.append(path) }
            for path in found { try rename(path, "left.\(count)") }
            for path in own where try removeOwnLines(from: path, "left.\(count)") {
                found.append(path)
            }
            guard !found.isEmpty else { return false }
            let places = Set(found.map { FilePath($0).removingLastComponent().string }).sorted()
            standardError("the old files in \(places.listed) now end in .left.\(count)")
            return true
        } catch {
            throw Failure(error)
        }
    }

    /// Removes the lines that the setup commands have written, and returns whether the file
    /// changed. The operator's lines are kept, because losing a `Fence=`, for example, would be
    /// unsafe.
    private func removeOwnLines(from path: String, _ ending: String) throws(SystemError) -> Bool {
        let file = try TextFile(path: path)
        let all: [LogicalLine] = LogicalLine.all(in: file.text)
        let own: [LogicalLine] = all.filter { line in
            guard case .assignment(let key, let value) = line.content else { return false }
            let plain: String = "\(key)=\(value.drop(while: "\"'".contains))"
            return Self.ownLines.contains(where: plain.hasPrefix)
        }
        var rest: [[UInt8]] = zip(1..., file.lines)
            .filter { number, _ in !own.contains { $0.numbers.contains(number) } }
            .map { $1 }
        while rest.last?.isEmpty == true { rest.removeLast() }
        // Comments are the operator's too, apart from the header.
        let starts: [Character] = rest.compactMap { line in
            String(decoding: line, as: UTF8.self).first { !$0.isWhitespace }
        }
        guard starts.dropFirst().contains(where: { $0 != "[" }) else {
            try rename(path, ending)
            return true
        }
        if own.isEmpty { return false }
        try Self.write(bytes: file.bytes, to: "\(path).\(ending)", mode: 0o644)
        try Self.write([], after: rest, to: path, mode: 0o644)
        standardError("took out: " + own.map(\.text).joined(separator: ", "))
        return true
    }

    private func rename(_ path: String, _ ending: String) throws(SystemError) {
        let directory = try Self.directory(of: path)
        let name = Self.name(of: path)
        try directory.rename(name, to: "\(name).\(ending)")
        try directory.sync()
    }

    /// - Parameter kept: the lines that remain of the file, from `TextFile.lines`.
    static func write(
        _ lines: [String],
        after kept: [[UInt8]] = [],
        to path: String,
        mode: UInt32
    ) throws(SystemError) {
        let all: [[UInt8]] = kept + lines.map { Array($0.utf8) }
        try write(bytes: all.flatMap { $0 + [UInt8(ascii: "\n")] }, to: path, mode: mode)
    }

    private static func write(bytes: [UInt8], to path: String, mode: UInt32) throws(SystemError) {
        let directory = try directory(of: path)
        try directory.replace(name(of: path), with: bytes, mode: mode, durable: true)
        standardError("wrote \(path)")
    }

    static func directory(of path: String) throws(SystemError) -> Directory {
        let parent = FilePath(path).removingLastComponent()
        return try Directory.create(parent.isEmpty ? "." : parent.string, mode: 0o755)
    }

    private static func name(of path: String) -> String {
        FilePath(path).lastComponent?.string ?? ""
    }
}
