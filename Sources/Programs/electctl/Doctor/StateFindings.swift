// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Election
import Linux
import StateStore
import SystemPackage

/// Why the daemon does not answer, or cannot use its state directory.
enum StateFinding: Finding, Equatable {
    case unreachable(String)
    case forbidden(String)
    /// The daemon has replied with an error, usually because it is too old to know the method.
    case unable(String)
    case held(path: String, by: Int32)
    case removed(String)
    case copied(String)
    case unreadable(String)
    case unwritable(String)
    case gone(path: String)
    case open(path: String, mode: UInt32)

    var code: String {
        switch self {
        case .unreachable: "daemon-unreachable"
        case .forbidden: "daemon-forbidden"
        case .unable: "daemon-unable"
        case .held: "state-held"
        case .removed: "removed"
        case .copied: "state-copied"
        case .unreadable: "state-unreadable"
        case .unwritable: "state-unwritable"
        case .gone: "state-gone"
        case .open: "state-open"
        }
    }

    var isFault: Bool { true }

    var message: String {
        switch self {
        case .unreachable(let message), .forbidden(let message), .unable(let message): message
        case .held(let path, let holder):
            "process \(holder) uses \(path), but does not answer"
        case .removed(let message), .unreadable(let message), .unwritable(let message): message
        case .copied(let message): message
        case .gone(let path): "\(path) was removed while electd runs"
        case .open(let path, let mode):
            "the mode of \(path) is 0\(String(mode, radix: 8)), so others can read this host's private key"
        }
    }

    var remedy: String {
        switch self {
        case .unreachable:
            "run 'systemctl start electd'; if it stops again, run 'journalctl -u electd'"
        case .forbidden: "run 'electctl doctor' as root, or as a member of the group of the socket"
        case .unable:
            "if electd is of an older release, run 'systemctl restart electd'; otherwise run "
                + "'journalctl -u electd'"
        case .held: "wait until it has started, or run 'journalctl -u electd'"
        case .copied: "follow the advice above: electd does not start until then"
        case .removed: "keep electd stopped, or follow the advice above"
        case .unreadable:
            "run 'electctl doctor' as root; if the files are lost, see 'A disk is lost' in "
                + "electd-troubleshooting(7)"
        case .unwritable: "check the disk, its mount, and the owner of the directory"
        case .gone: "run 'journalctl -u electd' before you restart electd: it says what is lost"
        case .open(let path, _):
            "run 'chmod 700 \(path)'; if another user may have read the key, see 'A key has "
                + "leaked' in electd-troubleshooting(7)"
        }
    }
}

/// The contents of the state directory, which the doctor reads if the daemon does not answer.
struct StateSnapshot {
    var path: String
    var daemon: ClientError
    var holder: Int32?
    var tombstone: String?
    var copy: String?
    var readError: String?
    var writeError: String?
    var mode: UInt32?
    var isHidden = false
    var record: String?
    var name: String?

    func examined() -> Examination {
        let message = daemon.description
        let isSilent = daemon.exitCode == .unreachable
        var findings: [StateFinding] =
            switch daemon.exitCode {
            case .unreachable: [.unreachable(message)]
            case .refused: [.forbidden(message)]
            default: [.unable(message)]
            }
        // Do not advise starting electd on a host that was removed, or is a clone of another.
        if let end = tombstone.map(StateFinding.removed) ?? copy.map(StateFinding.copied) {
            findings = isSilent ? [end] : findings + [end]
        }
        if let holder, isSilent { findings.append(.held(path: path, by: holder)) }
        if let readError { findings.append(.unreadable(readError)) }
        if let writeError { findings.append(.unwritable(writeError)) }
        if let mode, mode & 0o077 != 0 { findings.append(.open(path: path, mode: mode)) }
        return Examination("daemon", summary: record ?? "no state in \(path)", findings)
    }
}

/// Checks that the files of a running electd still exist, and still belong to this machine.
func examine(filesOf setup: Setup) -> Examination {
    let paths = [
        "\(setup.stateDirectory)/record", RuntimeFile.lease.path(in: setup.runtimeDirectory),
    ]
    let gone = paths.filter { FileSystem.lookupError($0) == .noSuchFileOrDirectory }
    var findings = gone.map { StateFinding.gone(path: $0) }
    // /etc/machine-id may have changed while electd runs, which would prevent its next start.
    if let directory = try? Directory.open(setup.stateDirectory),
        let objection = MachineBinding.objection(to: directory)
    {
        findings.append(.copied(objection))
    }
    return Examination(
        "files",
        summary: gone.isEmpty ? "the state and runtime files are in place" : "removed",
        findings
    )
}

extension StateSnapshot {
    /// Fills in this snapshot from the state directory, and returns how long test syncs took there.
    mutating func measure() -> Measured? {
        let directory: Directory
        do throws(SystemError) {
            directory = try Directory.open(path)
        } catch {
            // Denied access is no fault, because only root and electd's user may open the
            // directory.
            isHidden = error.errno == .permissionDenied
            if isHidden {
                record = "this user cannot read \(path)"
            } else if error.errno != .noSuchFileOrDirectory {
                readError = "\(error)"
            }
            return nil
        }
        mode = try? directory.mode()
        tombstone = (try? Tombstone(in: directory))?.message(at: path)
        copy = MachineBinding.objection(to: directory)
        holder = directory.lockHolder()
        if let holder {
            record = "process \(holder) uses \(path)"
            return nil
        }
        // A host that has never been started has no record yet, and a removed one needs none.
        if tombstone != nil {
            record = "stopped, and removed from its cluster"
        } else if (try? directory.contains("identity")) ?? false {
            do throws(RecoveringError) {
                let found = try inspect(path)
                name = "\(found.node)"
                let decree = found.decided.map { "decree \($0.slot)" } ?? "no decree yet"
                record = "stopped; the state of \(found.node), \(decree)"
            } catch {
                readError = error.description
            }
        }
        do throws(SystemError) {
            return try TimingSnapshot.syncs(in: directory)
        } catch {
            writeError = "\(error)"
            return nil
        }
    }
}
