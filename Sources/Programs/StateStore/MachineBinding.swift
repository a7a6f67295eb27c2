// SPDX-License-Identifier: Apache-2.0

public import Linux
import RecordFormat

/// Ties a state directory to its machine, so that electd refuses to start on a clone.
///
/// Once a clone has taken part in the cluster, the original looks like an outdated snapshot of it,
/// and loses its identity (R23, copies and old images).
public enum MachineBinding {
    private static let file = StateFile.machine.name
    private static let pendingFile = StateFile.pendingMachine.name
    private static let source = "/etc/machine-id"

    /// Identifies this machine. It is a hash, because machine-id(5) asks programs not to store the
    /// ID.
    private static var machineHash: [UInt8]? {
        // The file is empty, or says `uninitialized`, before the first boot is complete.
        guard let id = try? File.contents(source, limit: 64), id.count >= 32 else { return nil }
        return SHA256Digest.checksum(Array("electd ".utf8) + id.prefix(32))
    }

    /// Whether this process is a service of systemd on a machine that keeps its ID. A container of
    /// Podman or Docker gets a new ID whenever it is replaced, although its volume stays.
    public static var isHostService: Bool {
        Notifier().isSupervised && FileSystem.exists("/run/systemd/system")
            && !["/run/.containerenv", "/.dockerenv"].contains { FileSystem.exists($0) }
    }

    /// Binds the directory to this machine, unless it is bound already.
    ///
    /// During a first boot the ID is only in memory, and a power cut would replace it. The binding
    /// then stays pending, as it does forever on a machine that gets a new ID at each boot.
    public static func bind(_ path: String) throws(SystemError) {
        guard let machineHash else { return }
        let directory = try Directory.create(path, mode: 0o700)
        if try directory.contains(file) {
            try directory.removeIfPresent(pendingFile)
        } else if try !File.open(source).isInMemory {
            try directory.replace(file, with: machineHash, mode: 0o600, durable: true)
            try directory.removeIfPresent(pendingFile)
        } else if try !directory.contains(pendingFile) {
            try directory.replace(pendingFile, with: [], mode: 0o600, durable: true)
        }
    }

    public static func hasPendingBinding(_ path: String) -> Bool {
        FileSystem.exists("\(path)/\(pendingFile)")
    }

    /// Repeats a pending binding. After an error the binding is still pending, for the next call.
    public static func retryPendingBinding(_ path: String) throws(SystemError) {
        if hasPendingBinding(path) { try bind(path) }
    }

    /// Why electd must not start on this directory; nil if it may.
    public static func objection(to directory: borrowing Directory) -> String? {
        guard let stored = try? directory.contents(file, limit: 64), stored != machineHash else {
            return nil
        }
        return "\(directory.path) was made under another \(source), and a copy would expel the "
            + "original: if this is the same host, or the original is gone, delete "
            + "\(directory.path)/\(file); on a copy, run \(command: "electctl leave") and \(command: "electctl join")"
    }
}
