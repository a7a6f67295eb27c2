// SPDX-License-Identifier: Apache-2.0

package import Control
import ElectClient
import ElectTypes
import Linux
import SystemPackage

/// What a query for the leader prints in any case, even if it fails.
package enum AnswerFormat {
    case nothing, role, json

    /// Prints the answer, and returns its role, which may have expired on the way here.
    package func print(_ answer: LeaderReply) -> Role {
        // The write can block, so it comes before the check.
        if self == .json { standardOutput(answer.json) }
        let role = answer.role(at: UInt64(.now()))
        if self == .role { standardOutput(role.rawValue) }
        return role
    }

    /// Ignores a failed write, which must not replace the error and the exit status that follow.
    package func printUnsure() {
        guard self != .nothing else { return }
        let line: [UInt8] =
            self == .json ? LeaderReply.unsure.json : Array(Role.unsure.rawValue.utf8)
        try? FileDescriptor.standardOutput.writeBlocking(line + [UInt8(ascii: "\n")])
    }
}

extension LeaderReply {
    static let unsure = LeaderReply(role: .unsure, epoch: 0, decree: 0, bootID: "", validUntil: 0)
}

/// - Parameter format: how to print `unsure` if the daemon gives no answer.
package func askForLeader(
    _ daemon: LocalDaemon,
    orPrint format: AnswerFormat = .nothing
) throws(Failure) -> LeaderReply {
    do throws(ClientError) {
        return try daemon.read(
            { electd throws(ClientError) in try electd.leader() },
            orFromFiles: \.answer
        )
    } catch .answered(.unsure) {
        // The daemon has published nothing yet.
        return .unsure
    } catch {
        format.printUnsure()
        throw Failure(error)
    }
}
