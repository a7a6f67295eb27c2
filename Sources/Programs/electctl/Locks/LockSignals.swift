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
    /// The signals that have arrived while the command ran.
    private(set) var forwarded: Set<Int32> = []

    private static let ending = [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM]
    /// The exit statuses of a command that a signal has ended.
    private static let statusesOfSignals: ClosedRange<Int32> = 129...192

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
        // A shell that has executed electctl may have left it children, such as the tee of a pipe.
        let inherited = reapChildren() ? descendants : nil
        try Children.adoptOrphans()
        let status = try waitForCommand(command)
        // A command that handles the signal can exit with any status. Even a mere request for
        // progress counts, because it interrupts the `wait` of a shell script.
        if Self.statusesOfSignals.contains(status) || !forwarded.isEmpty || interruption != nil {
            try waitForOrphans(except: inherited)
        }
        return status
    }

    private func waitForCommand(_ command: [[CChar]]) throws(SystemError) -> Int32 {
        var group = GroupSignals()
        defer { group.close() }
        let process = try Selection.withCallerVariables(Launch(bytes: command).start)
        while true {
            waitForInput(at: [descriptor])
            while let signal = try source.next() {
                guard signal != SIGCHLD else { continue }
                forwarded.insert(signal)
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

    /// A signal ends a shell script, but not the program that the script was waiting for, so that
    /// program must keep the lock. Further signals go to all processes that are left.
    ///
    /// - Parameter inherited: nil if there were no children before. Then this also waits for the
    ///   processes that /proc hides.
    private func waitForOrphans(except inherited: Set<Int32>?) throws(SystemError) {
        var orphans: Set<Int32> { descendants.subtracting(inherited ?? []) }
        var noticeAt = Instant.now() + progressDelay
        while reapChildren(), inherited == nil || !orphans.isEmpty {
            if noticeAt <= .now() {
                let awaited = orphans.min().map { "process \($0)" } ?? "the command's last process"
                standardError("electctl: keeping the lock until \(awaited) has ended too")
                noticeAt = .never
            }
            sleep(for: progressDelay)
            while let signal = try source.next() {
                guard signal != SIGCHLD else { continue }
                for orphan in orphans { Signals.send(signal, to: orphan) }
            }
        }
    }

    /// Reaps the children that have ended, and returns whether any child is left.
    private func reapChildren() -> Bool {
        do { while try Children.next() != nil {} } catch { return false }
        return true
    }

    private var descendants: Set<Int32> {
        guard Children.areVisibleInProc else { return [] }
        return Set(ProcessStatus.all(below: CurrentProcess.id).map(\.process))
    }
}
