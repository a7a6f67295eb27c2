// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import Linux
import SystemPackage

/// `electctl key` groups the commands that create and rotate the cluster key.
package struct KeyCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Create or change the key that all hosts of a cluster share.",
        subcommands: [Generate.self, Rotate.self]
    )

    /// `electctl key generate` creates a random cluster key, for a setup without `electctl create`.
    package struct Generate: ParsableCommand {
        package static let configuration = CommandConfiguration(
            commandName: "generate",
            abstract: "Create a new key in a file that only its owner can read.",
            discussion:
                "An existing file is never overwritten. Copy the new one to the other hosts."
        )

        @Argument(
            help: ArgumentHelp(
                "The file, or - for standard output. Default: \(KeyFile.defaultPath), or Key= "
                    + "with --config."
            ),
            completion: .file()
        )
        var file: String?
        @Flag(help: "Print the result as JSON.") var json = false
        @OptionGroup var host: ConfigurationOption

        package init() {}

        package func run() throws {
            let file: String =
                try file ?? (host.config == nil ? KeyFile.defaultPath : host.read().clusterKeyPath)
            do throws(SystemError) {
                let key = ClusterKey.make()
                if file != "-" { try key.write(to: FilePath(file)) }
                printResult(key, in: file)
            } catch {
                guard error.errno == .fileExists else { throw Failure(error) }
                throw Failure(
                    .refused,
                    "\(file) exists: a key is never overwritten; move it away first"
                )
            }
        }

        private func printResult(_ key: ClusterKey, in file: String) {
            if json {
                var writer = JSONWriter()
                writer.object {
                    if file == "-" {
                        $0.field("key", key.base64Text)
                    } else {
                        $0.field("key_file", file)
                    }
                }
                file == "-" ? standardOutput(secret: writer.bytes) : standardOutput(writer.bytes)
            } else if file == "-" {
                standardOutput(secret: key.base64Text)
            } else {
                standardOutput(
                    "created the cluster key \(file): copy it to the other hosts, and keep it secret"
                )
            }
        }
    }

    package init() {}
}

extension KeyCommand {
    /// `electctl key rotate` replaces the cluster key on this host without interrupting the
    /// cluster.
    package struct Rotate: ParsableCommand {
        package static let configuration = CommandConfiguration(
            commandName: "rotate",
            abstract: "Change the cluster key while the cluster runs.",
            discussion: """
                Run it on one member: it writes a new key to the key file. Copy that file to each other \
                member, and run the command there too, in any order. The old key is accepted until all members \
                have the new one; 'electctl status' names those that do not.
                """
        )

        @Argument(help: "The key file. Default: the one that electd uses.", completion: .file())
        var file: String?
        @Flag(help: "Do not wait for members that are down.") var force = false
        @Flag(help: "Print the reply as JSON.") var json = false
        @OptionGroup var socket: SocketOption

        package init() {}

        /// The same command begins, continues and ends a rotation. After a leak, the operator must
        /// not mistake the end of an earlier rotation for a change of the key.
        private static let noNewKey = "no new key was created"

        package func run() throws {
            // Connect first, so that no file is written if electd is absent or forbidden.
            try socket.daemon.read { _ in }
            let file = try keyFile()
            do {
                try rotate(file)
            } catch let failure as Failure where failure.status == .refused {
                throw Failure(.refused, "\(failure.message); \(Self.noNewKey)")
            } catch let error as SystemError {
                throw Failure(error)
            }
        }

        private func rotate(_ file: KeyFile) throws {
            // Keep the new key in a separate file until electd has accepted it, so that an
            // interrupted rotation can be resumed.
            let next = KeyFile(file.target + ".next")
            let isResumed = FileSystem.exists(next.path)
            if !isResumed {
                let reply = try send(file)
                if reply.isChange { return printResult(reply, created: nil) }
                try demandReplaceable(file)
                // Keep the old key in the file too: a host that joins mid-rotation needs both.
                try ClusterKey.make().write(to: FilePath(next.path), before: key(in: file))
            }
            let reply: RotateKeyReply
            do throws(Failure) {
                reply = try send(next)
            } catch {
                // Keep the file if there was no reply, because electd may have accepted the key.
                if error.status == .unreachable { throw error }
                if isResumed { throw keeping(next, after: error) }
                FileSystem.removeFile(next.path)
                throw error
            }
            // An interrupted run may have installed its key already.
            let isNew = (try? file.read()) != (try? next.read())
            do throws(SystemError) {
                try replace(file, byContentsOf: next.path)
            } catch {
                throw Failure(
                    .failure,
                    "\(error): electd has the new key of \(next.path); move it to \(file.path)"
                )
            }
            FileSystem.removeFile(next.path)
            if !reply.without.isEmpty { try checkForConcurrentRotation() }
            printResult(reply, created: isNew ? file.path : nil)
        }

        /// Explains why the file of an interrupted rotation is kept: electd may already use its
        /// key, and the file may be the only copy.
        private func keeping(_ next: KeyFile, after failure: Failure) -> Failure {
            Failure(
                failure.status,
                "\(failure.message). An interrupted run has left this key in \(next.path): "
                    + "if electd uses it, --force installs it; otherwise delete that file"
            )
        }

        private func keyFile() throws(Failure) -> KeyFile {
            if let file { return KeyFile(file) }
            let setup = try? socket.daemon.measure().setup
            // The daemon must not make root read or replace a file of its choice.
            let daemon = DaemonUser(socket: socket.path)
            var source = setup?.configuration
            if let path = source, daemon?.controls(FilePath(path)) == true { source = nil }
            let configuration = try? Configuration(readingFrom: source)
            if setup == nil, configuration?.isForeign(socket: socket.path) == true {
                throw Failure(.usage, "electd does not say which key file it uses: name the file")
            }
            let named = KeyFile(setup, configuration)
            guard let daemon else { return named }
            // A compromised daemon could also name another daemon's unit or configuration, to
            // obtain that daemon's key. Unless the file is provably its own, drop root's rights.
            let runtime = configuration?.runtimeDirectory ?? Instance.current.runtimeDirectory
            // A custom configuration without Runtime= does not identify its daemon, which may get
            // its directory from --runtime-dir.
            let namesRuntime =
                [nil, Configuration.defaultPath].contains(source)
                || configuration?.places[.runtime] != nil
            let isConfigured =
                namesRuntime && daemon.owns(directory: runtime)
                && (setup == nil
                    || named.path == configuration?.clusterKeyPath ?? KeyFile.defaultPath)
            let isCredential = named.unit.map {
                daemon.runs($0) && KeyFile.credentialSource(of: $0) == named.path
            }
            if !(isConfigured || isCredential == true)
                || daemon.controls(pathTo: FilePath(named.path))
            {
                try daemon.become()
            }
            return named
        }

        /// Checks that the key file can be replaced, by replacing it with a copy of itself. Only a
        /// rename reveals whether the file is a mount point.
        private func demandReplaceable(_ file: KeyFile) throws(Failure) {
            var reason = "it is a credential"
            do throws(SystemError) {
                if !file.isContainerCredential { return try replace(file, byContentsOf: file.path) }
            } catch {
                reason = "\(error.errno)"
            }
            throw Failure(
                .refused,
                "cannot replace \(file.path) (\(reason)), so nothing was changed: put a key from "
                    + "\(command: "electctl key generate -") into it, then run \(command: "electctl key rotate") again"
            )
        }

        private func replace(_ file: KeyFile, byContentsOf source: String) throws(SystemError) {
            let path = FilePath(file.target)
            let directory = try Directory.open(path.removingLastComponent().string)
            let name = path.lastComponent?.string ?? ""
            let copy = try directory.createTemporary(name, mode: 0o600)
            let aside = copy.path
            defer { FileSystem.removeFile(aside) }
            try copy.write(File.contents(source, limit: 4096), at: 0)
            try copy.copyOwner(of: directory.open(name))
            try copy.sync()
            try directory.commitTemporary(name)
            try directory.sync()
        }

        /// Detects that another member has created a different key at the same time, as happens if
        /// a tool runs this command on all hosts. The next handshakes reveal the conflict.
        private func checkForConcurrentRotation() throws(Failure) {
            sleep(for: .milliseconds(500))
            // The status then names this host together with the other one.
            guard let status = try? socket.daemon.status(), status.withoutNewKey.count > 1,
                status.withoutNewKey.contains(status.selfName)
            else { return }
            throw Failure(
                .failure,
                "another member has created a new key at the same time: copy the key file of one "
                    + "of these hosts to all members, and run \(command: "electctl key rotate") there"
            )
        }

        private func send(_ file: KeyFile) throws(Failure) -> RotateKeyReply {
            let key = try key(in: file)
            do throws(ClientError) {
                return try socket.daemon.change(reportsDelay: false) {
                    electd,
                    _ throws(ClientError) in
                    try electd.rotateKey(RotateKey(key: key.bytes, force: force))
                }
            } catch {
                let doubt = "the change may or may not have been made; it is safe to repeat it"
                throw Failure(changing: error, doubt: doubt)
            }
        }

        private func key(in file: KeyFile) throws(Failure) -> ClusterKey {
            do throws(ConfigurationError) {
                return try file.read()
            } catch {
                throw Failure(.failure, error.description)
            }
        }

        /// - Parameter file: the key file, if this command has put a new key into it.
        private func printResult(_ reply: RotateKeyReply, created file: String?) {
            guard json else { return standardOutput(sentence(for: reply, created: file)) }
            var writer = JSONWriter()
            writer.object {
                reply.writeFields(to: &$0)
                $0.field("key_created", file != nil)
            }
            standardOutput(writer.bytes)
        }

        private func sentence(for reply: RotateKeyReply, created file: String?) -> String {
            let names = reply.without.joined(separator: ", ")
            let state: String
            if reply.without.isEmpty {
                state = "all members have this cluster key; no other one is accepted"
            } else if let status = try? socket.daemon.status(),
                let rotation = UnfinishedRotation(status), case .waitsForLeader = rotation
            {
                state = "\(rotation.cause): \(rotation.remedy)"
            } else if file != nil {
                state = "copy it to \(names), and run \(command: "electctl key rotate") there"
            } else {
                state =
                    "the new cluster key is still missing on \(names): copy it there, and run "
                    + "\(command: "electctl key rotate") there"
            }
            return file.map { "\($0) holds a new key: \(state)" } ?? "\(state); \(Self.noNewKey)"
        }
    }
}

extension ClusterKey {
    static func make() -> ClusterKey {
        var random = SystemRandomNumberGenerator()
        return ClusterKey(using: &random)
    }

    /// Creates a key file with this key, followed by the `previous` key during a rotation.
    func write(to path: FilePath, before previous: ClusterKey? = nil) throws(SystemError) {
        let parent = path.removingLastComponent()
        let directory = try Directory.open(parent.isEmpty ? "." : parent.string)
        let name = path.lastComponent?.string ?? ""
        let file = try directory.create(name, mode: 0o600)
        do throws(SystemError) {
            let lines = [self, previous].compactMap { $0 }.map { $0.base64Text + "\n" }
            try file.write(Array(lines.joined().utf8), at: 0)
            try file.sync()
        } catch {
            // Remove the incomplete file, because a later attempt would refuse to overwrite it.
            try? directory.removeIfPresent(name)
            throw error
        }
        try directory.sync()
    }
}
