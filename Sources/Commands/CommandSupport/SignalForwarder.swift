// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import Glibc
package import Linux
package import SystemPackage

/// Intercepts signals for `run`, `lock` and `sandbox`, and passes each one to the user's command
/// exactly once, as if electctl were not in between. It also lets electctl clean up before a signal
/// ends it.
package final class SignalForwarder {
    package typealias Signal = (signal: Int32, isFromKernel: Bool)

    private let source: SignalSource
    /// The signals that never count as a request to end.
    private let harmless: [Int32]
    private var group: GroupSignals?
    private var firstInterruption: Int32?
    /// The signals that may have cut the command of `runToEnd` short: the requests to end, and all
    /// that electctl has sent, except for a resized window and `fg`.
    package private(set) var disturbances: Set<Int32> = []
    /// Whether the command of `runToEnd` has died of a signal, whoever has sent it.
    package private(set) var wasCommandKilled = false

    /// Job control signals such as SIGTSTP are not forwarded, because the shell expects them to stop
    /// electctl itself. The numbers from 34 on are the real-time signals.
    private static let forwarded: [Int32] =
        [
            SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGPIPE, SIGALRM, SIGTERM, SIGCONT, SIGURG,
            SIGXCPU, SIGXFSZ, SIGVTALRM, SIGPROF, SIGWINCH, SIGIO, SIGPWR,
        ] + Array(34...64)

    /// - Parameter survived: signals that are forwarded, but do not interrupt electctl.
    package init(surviving survived: [Int32] = []) throws(SystemError) {
        // An inherited "ignore" would discard the command's exit status.
        Signals.restoreDefault(SIGCHLD)
        harmless = [SIGCHLD, SIGCONT, SIGURG, SIGWINCH] + survived
        source = try SignalSource(Self.forwarded + [SIGCHLD])
    }

    /// Readable when a signal has arrived, or a child has ended.
    package var descriptor: FileDescriptor { source.descriptor }

    package func next() throws(SystemError) -> Signal? { try source.nextWithSender() }

    /// Sleeps until a signal arrives or the time has passed.
    package func sleep(for span: TimeSpan? = nil) {
        waitForInput(at: [descriptor.rawValue], timeout: span)
    }

    /// Whether this signal would have ended electctl if it had not been intercepted.
    package func interrupts(_ signal: Int32) -> Bool {
        !harmless.contains(signal) && !Signals.isIgnored(signal)
    }

    /// The first request to end that has arrived while no command ran.
    package var interruption: Int32? {
        while let signal = try? source.next() {
            if firstInterruption == nil, interrupts(signal) { firstInterruption = signal }
        }
        return firstInterruption
    }

    // MARK: While the command runs

    /// Call this if the command is in electctl's process group, whose signals it gets by itself.
    package func watchGroup() {
        if group == nil { group = GroupSignals() }
    }

    package func stopWatchingGroup() {
        group?.close()
        group = nil
    }

    /// Call this for each child that was reaped while the group is watched.
    package func recordEnd(of process: Int32) { group?.recordEnd(of: process) }

    /// Sends the signal to the command, unless the command has received it already.
    ///
    /// - Returns: whether it was sent.
    @discardableResult
    package func forward(_ received: Signal, to process: Int32) -> Bool {
        guard received.signal != SIGCHLD else { return false }
        // The terminal sends the signal for a key such as Ctrl-C to the whole group.
        let isKey = received.isFromKernel && [SIGINT, SIGQUIT, SIGWINCH].contains(received.signal)
        let wasSentToGroup = group?.wasSentToGroup(received.signal) == true || isKey
        if wasSentToGroup, ProcessStatus.group(of: process) == CurrentProcess.group { return false }
        Signals.send(received.signal, to: process)
        return true
    }

    /// Forwards signals to the process that `start` creates, and returns its exit status. Other
    /// children that end meanwhile are reaped. Signals that the caller ignores, as nohup(1) does,
    /// are dropped.
    package func runToEnd(_ start: () throws(SystemError) -> Int32) throws(SystemError) -> Int32 {
        watchGroup()
        defer { stopWatchingGroup() }
        let process = try start()
        while true {
            sleep()
            while let received = try next() {
                if Signals.isIgnored(received.signal) { continue }
                let wasSent = forward(received, to: process)
                if (wasSent && !isResizeOrResume(received)) || interrupts(received.signal) {
                    disturbances.insert(received.signal)
                }
            }
            while let change = try Children.next() {
                guard let status = change.status else { continue }
                if change.process == process {
                    wasCommandKilled = change.wasKilled
                    return status
                }
                recordEnd(of: change.process)
            }
        }
    }

    private func isResizeOrResume(_ received: Signal) -> Bool {
        received.signal == SIGCONT || (received.signal == SIGWINCH && received.isFromKernel)
    }

    /// Whether the command has died of a SIGINT that electctl got too. Then electctl must die of it
    /// as well; see `die(of:)`.
    package func wasEndedByControlC(status: Int32) -> Bool {
        status == 128 + SIGINT && disturbances.contains(SIGINT)
    }
}
