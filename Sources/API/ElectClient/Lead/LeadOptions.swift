// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import SystemPackage

/// The arguments of `Electd.lead`, and what happens in place of a callback that was left out.
struct LeadOptions: Sendable {
    let program: String
    let socket: String
    let onOverrun: (@Sendable (UInt64) -> Void)?
    let log: (@Sendable (String) -> Void)?

    func report(_ message: String) {
        guard let log else { return writeToStandardError(message) }
        callInBackground { log(message) }
    }

    /// Waits for the callback, because the program often exits as soon as the call has returned.
    func reportReturn() {
        (log ?? writeToStandardError)(
            "the work of '\(program)' has returned without being asked to stop, so this host gives "
                + "way; to keep leading, the work must wait for the request to stop"
        )
    }

    func handleOverrun(_ overrun: WorkDeadlines.Overrun, epoch: UInt64) {
        if let onOverrun { return callInBackground { onOverrun(epoch) } }
        let reason =
            switch overrun {
            case .tooSlow:
                "before the end of the leadership; exiting so that it cannot run on two hosts"
            case .stuck: "within 30 s; exiting so that the job does not stay down"
            }
        writeToStandardError("the work of '\(program)' did not stop \(reason)")
        // exit(3) would run handlers that can block, while the work continues.
        CurrentProcess.exitImmediately(ExitCode.lost.rawValue)
    }

    /// Drops the message if standard error is a full pipe, because the deadlines matter more.
    private func writeToStandardError(_ message: String) {
        guard FileDescriptor.standardError.isWritable else { return }
        _ = try? FileDescriptor.standardError.writeAll("electd: \(message)\n".utf8)
    }
}
