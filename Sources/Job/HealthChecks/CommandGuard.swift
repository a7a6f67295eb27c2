// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc
import JobTypes
import Linux
import SystemPackage

/// A forked process that supervises one execution of a health check command. It adopts all the
/// command's descendants, even in other sessions, and kills them when the command ends. It exits
/// with the command's status once they are all gone.
struct CommandGuard {
    let process: Int32

    /// The caller must have a single thread, and must have blocked SIGTERM and SIGCHLD.
    ///
    /// - Parameter variables: added to the environment of the command.
    init(_ launch: Launch, variables: [String: String]) throws(SystemError) {
        let parent = CurrentProcess.id
        process = try Children.fork()
        guard process == 0 else { return }
        for (name, value) in variables { ProcessEnvironment[name] = value }
        CurrentProcess.exitImmediately(
            (try? Self.run(launch, for: parent)) ?? ExitCode.cannotRun.rawValue
        )
    }

    func killCommand() { Signals.send(SIGTERM, to: process) }

    /// Why the guard has not exited after `killCommand`.
    var reasonStillRunning: String {
        let left = ProcessStatus.all(below: process)
        if let stuck = left.first(where: \.isInUninterruptibleSleep) {
            return "\(stuck.stuckDescription); \(JobState.stuckAdvice)"
        }
        return left.first.map { "process \($0.process) (\($0.name)) of its last run has not ended" }
            ?? "its last run has not ended"
    }

    private static func run(_ launch: Launch, for parent: Int32) throws(SystemError) -> Int32? {
        let signals = try SignalSource([SIGTERM, SIGCHLD])
        try Children.becomeGuard(name: "check-guard", signalAtParentEnd: SIGTERM)
        try Children.adoptOrphans()
        guard CurrentProcess.parent == parent else { return nil }
        let command = try launch.start()
        var status: Int32?
        var isEnding = false
        while true {
            // Repeat the kill every second, because a process may fork while the others are being
            // killed.
            waitForInput(at: [signals.descriptor.rawValue], timeout: isEnding ? .seconds(1) : nil)
            while let number = try signals.next() { if number == SIGTERM { isEnding = true } }
            do throws(SystemError) {
                while let change = try Children.next() {
                    if change.process == command { status = change.status }
                }
            } catch {
                // No descendant is left.
                return status
            }
            isEnding = isEnding || status != nil
            if isEnding { killDescendants(group: command) }
        }
    }

    private static func killDescendants(group: Int32) {
        let isFound =
            Children.areVisibleInProc
            && (try? Children.signalAll(SIGKILL, group: group, shared: [CurrentProcess.id])) == true
        if !isFound { Children.killHidden() }
    }
}
