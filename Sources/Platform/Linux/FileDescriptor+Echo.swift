// SPDX-License-Identifier: Apache-2.0

internal import Glibc
internal import Synchronization
package import SystemPackage

/// The terminal for the signal handler, which cannot capture it.
private let hiddenTerminal: Atomic<Int32> = Atomic(-1)

extension FileDescriptor {
    /// If this is a terminal, hides what is typed while `body` reads a secret. The echo returns even
    /// if a signal ends the process.
    package func withoutEcho<Value>(_ body: () throws -> Value) rethrows -> Value {
        var modes = termios()
        guard unsafe tcgetattr(rawValue, &modes) == 0, modes.c_lflag & tcflag_t(ECHO) != 0 else {
            return try body()
        }
        hiddenTerminal.store(rawValue, ordering: .relaxed)
        let signals: [Int32] = [SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGTSTP]
        let inherited: [sig_t?] = signals.map { signal($0, SIG_IGN) }
        // Ctrl-Z stays ignored, because the shell would turn the echo on again.
        for (number, action) in zip(signals, inherited) where action == nil && number != SIGTSTP {
            signal(number) { number in
                setEcho(true)
                Signals.raiseWithDefaultAction(number)
            }
        }
        setEcho(false)
        defer {
            setEcho(true)
            for (number, action) in zip(signals, inherited) { signal(number, action) }
        }
        return try body()
    }
}

private func setEcho(_ isOn: Bool) {
    let terminal: Int32 = hiddenTerminal.load(ordering: .relaxed)
    var modes = termios()
    guard unsafe tcgetattr(terminal, &modes) == 0 else { return }
    modes.c_lflag = isOn ? modes.c_lflag | tcflag_t(ECHO) : modes.c_lflag & ~tcflag_t(ECHO)
    unsafe tcsetattr(terminal, TCSANOW, &modes)
}
