// SPDX-License-Identifier: Apache-2.0

package import Control
package import Linux

/// Reports readiness to electd, and repeats the reports in case it restarts. Only
/// `endAsPlanned` waits, so a loop that must end a job in time can use it.
package final class ReadyReporter {
    private var channel: ReportChannel
    private var lastReports: [SetReady] = []
    /// When `state` must be called again.
    package private(set) var due = Instant.never
    /// Why the last reports had no effect.
    package private(set) var failure: ClientError?
    /// When electd last read its configuration, as its replies to health check reports show.
    package private(set) var configuredAt: UInt64?
    /// Called once with a warning if `Program=` does not list the program that reports here.
    package var warnIfUnlisted: ((String) -> Void)?

    package init(socket: String) { channel = ReportChannel(socket: socket) }

    /// Sends the reports if they have changed, and once a second.
    package func state(_ reports: [SetReady]) {
        let now = Instant.now()
        guard reports != lastReports || due <= now else { return }
        lastReports = reports
        due = reports.isEmpty ? .never : now + .seconds(1)
        readReplies()
        if reports.isEmpty { return channel.close() }
        do { try channel.send(reports.flatMap { $0.bytes() }) } catch { failure = error }
    }

    package func renew() {
        // Read the replies without waiting for the next report, so that even a program that fails
        // within a second gets the warning.
        if warnIfUnlisted != nil { readReplies() }
        state(lastReports)
    }

    /// Ends the reports of a program that was told to stop. Call this after its work has ended.
    package func endAsPlanned() {
        guard !lastReports.isEmpty else { return }
        warnIfUnlisted = nil
        state(lastReports + [.plannedStop])
        // electd drops the calls that remain on a connection once a reply cannot be delivered. So wait
        // for the last reply, which is the only one that does not count if the program is listed.
        let deadline = Instant.now() + .milliseconds(500)
        while let reply = channel.nextReply(by: deadline) {
            guard (try? Reply<SetReadyReply>(reply).content)?.counts == true else { break }
        }
        state([])
    }

    /// Reports a failure in one of electd's own components. The host is then unready, even without
    /// a `[Ready]` section, until this is called with nil.
    package func report(_ reason: String?, of part: String) {
        let request = SetReady(
            name: ReadySettings.ownPrefix + part,
            isReady: false,
            reason: reason
        )
        state(reason == nil ? [] : [request])
    }

    private func readReplies() {
        for message in channel.takeReplies() {
            do throws(ControlError) {
                let reply = try Reply<SetReadyReply>(message).content
                configuredAt = reply.configuredAt
                failure = nil
                if !reply.counts, let name = lastReports.first?.name,
                    let warn = warnIfUnlisted.take()
                {
                    warn(
                        "electd.conf does not list the program '\(name)', so no other host takes "
                            + "over if it fails; add Program=\(name) to [Ready] on each host"
                    )
                }
            } catch {
                failure = .answered(error)
            }
        }
    }
}
