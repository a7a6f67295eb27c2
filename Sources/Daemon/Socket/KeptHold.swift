// SPDX-License-Identifier: Apache-2.0

// KeepHold has the phases of Hold (Holds.swift), but the program fetches each reply with a call:
//
//      program   sent ─────────────────────────── read ───────────── sent + work_for_ms
//      electd      └─ received ── renewal ── reply ┘
//                     '──────────────────── work_for_ms ─────────────────'
//
// The call is received after it was sent, so the program's deadline is never later than ours.

internal import Control
internal import ElectTypes
internal import Election
internal import Linux

/// The state of a connection between its calls of KeepHold.
struct KeptHold {
    /// When the present call was received. It is nil for the first call, which may wait for days:
    /// the program's clock may not count a suspend in that time.
    var askedAt: Instant?
    /// The content of the last reply.
    var told: (state: HoldReply.State, end: JobEnd)?
    /// The epoch of a hold that has ended, until the program is told.
    var lostEpoch: UInt64?
}

extension ControlServer {
    func keepHold(of connection: Connection) {
        let now = Instant.now()
        if let epoch = connection.kept.lostEpoch.take() {
            return say(KeepHoldReply(.lost, epoch: epoch).reply(), to: connection)
        }
        if connection.holding == nil {
            (connection.holding, connection.kept) = (.waiting, KeptHold())
        } else {
            connection.kept.askedAt = now
        }
        connection.waitsFor = .holdNews
        updateHolds(at: now)
    }

    /// Replies to a waiting call if there is news.
    func tellKeptHold(_ connection: Connection, _ answer: LeaderReply, at now: Instant) {
        guard case .holdNews = connection.waitsFor else { return }
        if let epoch = connection.kept.lostEpoch.take() {
            return finish(connection, KeepHoldReply(.lost, epoch: epoch).reply())
        }
        guard let phase = connection.holding, let epoch = phase.epoch else { return }
        let end = JobEnd(writtenAt: host.publishedAt, validUntil: Instant(answer.validUntil))
        let start = connection.kept.askedAt ?? now
        func milliseconds(until time: Instant) -> UInt64 {
            UInt64(clamping: (max(time, start) - start).wholeMilliseconds)
        }
        var reply = KeepHoldReply(.letGo, epoch: epoch)
        if case .held = phase {
            // The renewals are late. A program must not start work that it would stop at once.
            guard now < end.stopAt else { return }
            (reply.state, reply.workFor) = (.held, milliseconds(until: end.stopAt))
        }
        if phase.delays {
            let last = min(end.killAt, phase.until ?? .never)
            reply.endWithin = milliseconds(until: last)
            host.promisedUntil = max(host.promisedUntil, last)
        }
        if let told = connection.kept.told, told == (reply.state, end) { return }
        // The first reply counts from now, so it may be nearly used up. The next one follows at once.
        if connection.kept.askedAt != nil { connection.kept.told = (reply.state, end) }
        finish(connection, reply.reply())
    }
}
