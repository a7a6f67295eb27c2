// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Glibc
internal import Linux

/// Delays the exit of a daemon that has failed, so that systemd keeps restarting it.
enum RestartDelay {
    /// How long a process that fails lasts. This allows 15 starts in a minute.
    static let minimumLifetime = Span.seconds(4)

    static func remainingDelay(since began: Instant, at now: Instant) -> Span {
        let end = began + minimumLifetime
        return end > now ? end - now : .zero
    }

    /// Returns success if a signal asked the process to stop meanwhile.
    static func wait(
        _ message: String,
        since began: Instant,
        _ notifier: Notifier = Notifier()
    ) -> ExitCode {
        let delay = remainingDelay(since: began, at: .now())
        guard notifier.isSupervised, delay > .zero else { return .failure }
        // `STOPPING=1` also turns off the watchdog.
        notifier.notify("STATUS=\(message.printable)", "STOPPING=1")
        do throws(SystemError) {
            let signals = try SignalSource(Server.signalNumbers)
            var poller = try Poller()
            try poller.add(signals.descriptor, .readable, token: Token.signals)
            _ = try poller.wait(timeout: delay)
            // SIGHUP: the configuration has changed, so let systemd restart the daemon now.
            return switch try signals.next() {
            case nil, SIGHUP: .failure
            default: .success
            }
        } catch {
            return .failure
        }
    }
}
