// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import ElectTypes
import Glibc
import Linux

/// Runs the command of `electctl lock`, and decides when its work has ended.
struct LockedWork {
    let signals: SignalForwarder

    /// The exit statuses of a command that a signal has ended.
    private static let statusesOfSignals: ClosedRange<Int32> = 129...192
    /// The exit statuses with which timeout(1) and xargs(1) abandon work that is still running.
    private static let statusesOfAbandonment: ClosedRange<Int32> = 124...125

    /// Runs the command in this process group, forwards signals to it, and returns its exit status.
    func run(_ command: [[CChar]]) throws(SystemError) -> Int32 {
        // A shell that has executed electctl may have left it children, such as the tee of a pipe.
        let inherited = reapChildren() ? descendants : nil
        try Children.adoptOrphans()
        var launch = Launch(bytes: command)
        launch.variables = Caller.variables
        let status = try signals.runToEnd(launch.start)
        // A command that handles the signal can exit with any status. Even a mere request for
        // progress counts, because it interrupts the `wait` of a shell script.
        let hadSignal = !signals.disturbances.isEmpty || signals.interruption != nil
        // A wrapper such as su(1) reports the death of its child in its own exit status. However,
        // SIGPIPE is an ordinary failure of a script with `pipefail`.
        let reportsSignal = Self.statusesOfSignals.contains(status) && status != 128 + SIGPIPE
        if signals.wasCommandKilled || reportsSignal || hadSignal {
            try waitForOrphans(except: inherited) { _ in true }
        } else if Self.statusesOfAbandonment.contains(status) {
            // A daemon such as ssh-agent starts its own session, and is no part of the work.
            try waitForOrphans(except: inherited) { getsid($0) == getsid(0) }
        }
        return status
    }

    /// A signal or a time limit ends a shell script, but not the program that the script was waiting
    /// for, so that program must keep the lock. Further signals go to all awaited processes.
    ///
    /// `inherited` is nil if there were no children before. Then this also waits while /proc hides
    /// all remaining processes, because any of them could be the work.
    private func waitForOrphans(
        except inherited: Set<Int32>?,
        where isWork: (Int32) -> Bool
    ) throws(SystemError) {
        var orphans: Set<Int32> { descendants.subtracting(inherited ?? []) }
        var noticeAt = Instant.now() + progressDelay
        while reapChildren() {
            let visible = orphans
            let work = visible.filter(isWork)
            let areAllHidden = inherited == nil && visible.isEmpty
            if work.isEmpty, !areAllHidden { return }
            if noticeAt <= .now() {
                let first = work.min().flatMap { ProcessStatus(of: $0) }
                let awaited =
                    first.map { "process \($0.process) (\($0.name))" }
                    ?? "the command's last process"
                notice("keeping the lock until \(awaited) has ended too")
                noticeAt = .never
            }
            signals.sleep(for: progressDelay)
            while let signal = try signals.next()?.signal {
                guard signals.interrupts(signal) else { continue }
                for orphan in orphans where isWork(orphan) { Signals.send(signal, to: orphan) }
            }
        }
    }

    /// Reaps the children that have ended, and returns whether any child is left.
    private func reapChildren() -> Bool {
        do { while try Children.next() != nil {} } catch { return false }
        return true
    }

    /// This scan cannot miss work that forks and exits meanwhile, because a child remains in the
    /// list until it is reaped.
    private var descendants: Set<Int32> {
        guard Children.areVisibleInProc else { return [] }
        // If the kernel has this file, it lists even the children that `hidepid=` hides.
        let list = (try? File.contents("/proc/thread-self/children", limit: 1 << 20)) ?? []
        let children = String(decoding: list, as: UTF8.self).split(separator: " ")
        return Set(ProcessStatus.all(below: CurrentProcess.id).map(\.process))
            .union(children.compactMap { Int32($0) })
    }
}
