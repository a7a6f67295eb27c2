// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Glibc
import Linux
import SystemPackage

/// Intercepts the signals that would end `electctl lock`, because it must not leave a claim behind.
/// They are forwarded while the command runs, and otherwise end the wait.
final class LockSignals {
    private let source: SignalSource
    private var received: Int32?
    /// Whether the user has pressed Ctrl-C while the command ran.
    private(set) var hasSeenInterrupt = false

    private static let ending = [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM]

    init() throws(Failure) {
        Signals.ignoreUntilExec(SIGPIPE)
        // An inherited "ignore" would discard the command's exit status.
        Signals.restoreDefault(SIGCHLD)
        let numbers = Self.ending.filter { !isIgnored(signal: $0) } + [SIGCHLD]
        do { source = try SignalSource(numbers) } catch {
            throw Failure(.failure, error.description)
        }
    }

    var descriptor: Int32 { source.descriptor.rawValue }

    /// The first signal that has arrived while no command ran.
    var interruption: Int32? {
        while let signal = try? source.next() {
            if signal != SIGCHLD { received = received ?? signal }
        }
        return received
    }

    /// Sleeps until a signal arrives or the time has passed.
    func sleep(for span: Span) { waitForInput(at: [descriptor], timeout: span) }

    func sleep(atMost limit: Span) {
        sleep(for: Span(nanoseconds: .random(in: 0...limit.nanoseconds)))
    }

    /// Runs the command in this process group, forwards signals to it, and returns its exit status.
    func run(_ command: [[CChar]]) throws(SystemError) -> Int32 {
        var group = GroupSignals()
        defer { group.close() }
        let process = try Launch(bytes: command).start()
        while true {
            waitForInput(at: [descriptor])
            while let signal = try source.next() {
                guard signal != SIGCHLD else { continue }
                if signal == SIGINT { hasSeenInterrupt = true }
                let hasArrived =
                    group.wasSentToGroup(signal)
                    && ProcessStatus.group(of: process) == CurrentProcess.group
                if !hasArrived { Signals.send(signal, to: process) }
            }
            while let change = try Children.next() {
                guard let status = change.status else { continue }
                if change.process == process { return status }
                group.recordEnd(of: change.process)
            }
        }
    }
}
