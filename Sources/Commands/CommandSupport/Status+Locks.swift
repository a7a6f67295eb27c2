// SPDX-License-Identifier: Apache-2.0

package import Control
import ElectClient
import ElectTypes
import Linux

// How commands read and describe the claims to locks.

extension Status {
    package func claims(to name: String) -> [LockClaim] { locks.filter { $0.name == name } }

    /// Whether the claim is that of this host itself, and not of one of its commands.
    package func isHeldByThisHost(_ claim: LockClaim) -> Bool {
        claim.host == selfName && claim.pid == nil
    }

    /// Whether this process runs under the claim. The holder may be in another PID namespace, so an
    /// ancestor with its ID must also be an electctl.
    package func enclosesThisProcess(_ claim: LockClaim) -> Bool {
        guard claim.host == selfName, let pid = claim.pid else { return false }
        return CurrentProcess.ancestors.contains(pid) && ProcessStatus(of: pid)?.name == "electctl"
    }

    /// Says who holds the lock, for how long, and whether that holder is gone or down.
    package func holder(of claim: LockClaim) -> String {
        let owner = claim.pid.map { "process \($0) on \(claim.host)" } ?? claim.host
        let age = claim.age(at: WallClock.seconds).roundedText
        let condition = members.first { $0.name == claim.host }?.condition
        let caveat =
            if case .down = condition {
                ", and electd on \(claim.host) is down"
            } else if claim.isHolderGone == true { ", but that process is gone" } else { "" }
        return "\(owner) has held \(claim.name) for \(age)\(caveat)".printable
    }

    /// The lines of `electctl status`.
    package var lockLines: [String] { locks.map { "Lock     \(holder(of: $0))" } }

    /// What `ok-to-stop` adds to its answer. It leaves out the locks under which it runs itself.
    package var noteOnLockedCommands: String {
        locks.filter { $0.host == selfName && $0.pid != nil && !enclosesThisProcess($0) }
            .map { "; note that a command holds a lock here: \(holder(of: $0))" }.joined()
    }
}

/// What `--force` risks if it removes this member. The option is often given for the sake of the
/// quorum, so the question must say that it also frees locks.
package func riskOfRemoval(of member: String, at socket: String) -> String {
    let locks: [LockClaim] = (try? LocalDaemon(at: socket).briefly.status())?.locks ?? []
    let risks: [String] = locks.filter { $0.host == member }.map {
        "\(member) holds the lock \($0.name.printable), which becomes free even if its work is "
            + "still running."
    }
    return ([riskOfVoters("Removing \(member)")] + risks).joined(separator: " ")
}
