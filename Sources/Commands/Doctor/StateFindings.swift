// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Election
import Linux
import RecordFormat
import StateStore
import SystemPackage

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
        let isSilent = daemon.exitCode == .unreachable
        var findings: [Problem] = []
        // Do not advise starting electd on a host that was removed, or is a clone of another.
        if !isSilent || (tombstone == nil && copy == nil) { findings.append(daemonFinding) }
        if let tombstone {
            findings.addFault(
                .removed,
                tombstone,
                remedy: "keep electd stopped, or follow the advice above"
            )
        } else if let copy {
            findings.append(.copied(copy))
        }
        if let holder, isSilent {
            findings.addFault(
                .stateHeld,
                "process \(holder) uses \(path), but does not answer",
                remedy: "wait until it has started, or \(run: "journalctl -u electd")"
            )
        }
        if let readError {
            findings.addFault(
                .stateUnreadable,
                readError,
                remedy:
                    "run \(command: "electctl doctor") as root; if the files are lost, see 'A disk is lost' in "
                    + "electd-troubleshooting(7)"
            )
        }
        if let writeError {
            let remedy: String = "check the disk, its mount, and the owner of the directory"
            findings.append(Problem(.stateUnwritable, isFault: true, writeError, remedy: remedy))
        }
        if let mode, mode & 0o077 != 0 {
            findings.addFault(
                .stateOpen,
                "the mode of \(path) is 0\(String(mode, radix: 8)), so others can read this host's private key",
                remedy:
                    "run \(command: "chmod 700 \(path)"); if another user may have read the key, see 'A key has "
                    + "leaked' in electd-troubleshooting(7)"
            )
        }
        return Examination("daemon", summary: record ?? "no state in \(path)", findings)
    }

    private var daemonFinding: Problem {
        switch daemon.exitCode {
        case .unreachable:
            .fault(
                .daemonUnreachable,
                daemon.description,
                remedy:
                    "\(run: "systemctl start electd"); if it stops again, \(run: "journalctl -u electd")"
            )
        case .refused:
            .fault(
                .daemonForbidden,
                daemon.description,
                remedy:
                    "run \(command: "electctl doctor") as root, or as a member of the group of the socket"
            )
        default:
            .fault(
                .daemonUnable,
                daemon.description,
                remedy: "\(run: "journalctl -u electd")"
            )
        }
    }
}

extension Problem {
    fileprivate static func gone(_ path: String) -> Problem {
        .fault(
            .stateGone,
            "\(path) was removed while electd runs",
            remedy: "\(run: "journalctl -u electd") before you restart electd: it says what is lost"
        )
    }

    fileprivate static func copied(_ objection: String) -> Problem {
        .fault(
            .stateCopied,
            objection,
            remedy: "follow the advice above: electd does not start until then"
        )
    }
}

/// Checks that the lease page of a running electd still exists, and that its state still belongs to
/// this machine. The daemon tests its record itself.
func examine(filesOf setup: Setup) -> Examination {
    let page: String = RuntimeFile.lease.path(in: setup.runtimeDirectory)
    let isGone: Bool = FileSystem.lookupError(page) == .noSuchFileOrDirectory
    var findings: [Problem] = isGone ? [.gone(page)] : []
    // /etc/machine-id may have changed while electd runs, which would prevent its next start.
    if let directory = try? Directory.open(setup.stateDirectory),
        let objection = MachineBinding.objection(to: directory)
    {
        findings.append(.copied(objection))
    }
    return Examination(
        "files",
        summary: isGone ? "removed" : "the lease page is in place",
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
        let stored: Tombstone? = try? Tombstone(in: directory)
        tombstone = stored?.message(at: path)
        copy = MachineBinding.objection(to: directory)
        holder = directory.lockHolder()
        if let holder {
            record = "process \(holder) uses \(path)"
            return nil
        }
        // A host that has never been started has no record yet, and a removed one needs none.
        if let survivor = stored?.survivor {
            record = "stopped, because it has given way to the recovery on \(survivor)"
        } else if stored != nil {
            record = "stopped, and removed from its cluster"
        } else if (try? directory.contains(StateFile.identity.name)) ?? false {
            do throws(RecoveringError) {
                let found = try readRecord(at: path)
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
