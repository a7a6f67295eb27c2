// SPDX-License-Identifier: Apache-2.0

package import Control
package import Linux

/// Keeps electd informed of statements about readiness, also across its restarts. It never waits,
/// so a loop that must end a job in time can use it.
package final class ReadyReporter {
    private var channel: ReportChannel
    private var stated: [SetReady] = []
    /// When `state` must be called again.
    package private(set) var due = Instant.never
    /// Why the last statements had no effect.
    package private(set) var failure: ClientError?
    /// When electd last read its configuration, by its replies to checks.
    package private(set) var configuredAt: UInt64?

    package init(socket: String) { channel = ReportChannel(socket: socket) }

    /// Sends the statements if they have changed, and once a second.
    package func state(_ statements: [SetReady]) {
        let now = Instant.now()
        guard statements != stated || due <= now else { return }
        (stated, due) = (statements, statements.isEmpty ? .never : now + .seconds(1))
        readReplies()
        if statements.isEmpty { return channel.close() }
        do { try channel.send(statements.flatMap { $0.bytes() }) } catch { failure = error }
    }

    package func renew() { state(stated) }

    /// Makes the host unready, without any configuration, until the reason is nil.
    package func report(_ reason: String?, of part: String) {
        let statement = SetReady(
            name: ReadySettings.ownPrefix + part,
            isReady: false,
            reason: reason
        )
        state(reason == nil ? [] : [statement])
    }

    private func readReplies() {
        for message in channel.takeReplies() {
            do throws(ControlError) {
                configuredAt = try Reply<SetReadyReply>(message).content.configuredAt
                failure = nil
            } catch {
                failure = .answered(error)
            }
        }
    }
}
