// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Election
import Simulator

struct ShapeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shape",
        abstract:
            "Simulate your own cluster: failover, how often the job is ended, and the lease to set.",
        discussion: """
            The leader's host loses power again and again. Network and disks are as the options say. \
            'electctl timing' and 'electctl doctor' measure them on a running cluster.
            """
    )

    @Option(help: "How many voters there are, 1 to 15.")
    var members = 3

    @Option(help: "The time to another host and back, as ping prints it.", transform: span)
    var roundTrip = Span.microseconds(200)

    @Option(help: "How long a sync of the state directory takes.", transform: span)
    var sync = Span.milliseconds(1)

    @Option(help: "How many packets are lost, as 2%.", transform: share)
    var loss = 0

    @Option(help: "The lease that is set.", transform: span)
    var lease = Span.milliseconds(500)

    @Option(help: "The heartbeat that is set. Default: a fifth of the lease.", transform: span)
    var heartbeat: Span?

    @Option(help: "How long the leader's link is silent, about twice a minute.", transform: span)
    var silence = Span.zero

    @Option(help: "How many followers are down while the job is watched.")
    var down = 0

    @Option(help: "How long the job is watched.", transform: span)
    var watch = Span.milliseconds(600_000)

    @Option(help: "How many times the leader's host fails.")
    var failures = 50

    private var longestHeartbeat: Span { .milliseconds(lease.millisecondsUp / 3) }

    func validate() throws {
        guard (1...15).contains(members) else {
            throw ValidationError("--members must be from 1 to 15")
        }
        guard (Span.milliseconds(20)...Span.milliseconds(60_000)).contains(lease) else {
            throw ValidationError("--lease must be from 20ms to 60s")
        }
        guard max(roundTrip, sync) <= .milliseconds(10_000) else {
            throw ValidationError("--round-trip and --sync must be at most 10s")
        }
        if let heartbeat, heartbeat < .milliseconds(1) || heartbeat > longestHeartbeat {
            throw ValidationError("--heartbeat must be from 1ms to a third of the lease")
        }
        guard silence <= .milliseconds(60_000) else {
            throw ValidationError("--silence must be at most 60s")
        }
        guard (0...(members - 1) / 2).contains(down) else {
            throw ValidationError(
                "--down must be from 0 to \((members - 1) / 2), to leave a majority"
            )
        }
        guard (Span.milliseconds(60_000)...Span.milliseconds(86_400_000)).contains(watch) else {
            throw ValidationError("--watch must be from 1min to 24h")
        }
        guard (1...10_000).contains(failures) else {
            throw ValidationError("--failures must be from 1 to 10000")
        }
    }

    func run() throws {
        Crash.arm()
        var shape = Shape(
            members: members,
            roundTrip: roundTrip,
            sync: sync,
            lossPPM: loss,
            lease: lease
        )
        shape.heartbeat = heartbeat ?? shape.heartbeat
        shape.silence = silence
        shape.down = down
        let outcome = shape.play(failures: members > 2 ? failures : 0)
        if members > 2 {
            printLine(
                "failover         \(text(outcome.median)) in the median, \(text(outcome.worst)) at worst"
            )
            printLine("by the sum       \(text(outcome.bound)) at worst, if no packet is lost")
        } else {
            printLine("failover         none: \(members) voters have none to spare")
        }
        let share = Double(outcome.leaderlessPPM) / 10_000
        printLine(
            "without a leader \((share * 100).rounded() / 100) % of the time in which all hosts run"
        )
        let job = shape.watchJob(for: watch)
        if let job {
            let silences = job.silences > 0 ? " with \(job.silences) silences" : ""
            printLine(
                "job ended        \(job.ended) times under the same leader, "
                    + "\(job.leaderChanges) by a new one, in \(text(watch))\(silences)"
            )
        }
        shape.lease = max(lease, outcome.lease, job?.lease ?? lease)
        printLine(
            "job survives     \(text(shape.margin.silence)) of silence, then has "
                + "\(text(shape.margin.timeToStop)) to stop"
        )
        if shape.lease > lease {
            printLine(
                "lease in force   \(text(shape.lease)): no leader could hold \(text(lease)) safely"
            )
        }
        guard let advice = shape.advised() else {
            return printLine("lease to set     none suits this cluster")
        }
        printLine("lease to set     \(text(advice.lease))")
        printLine("heartbeat to set \(text(advice.heartbeat))")
    }

    private func text(_ span: Span?) -> String {
        guard let span else { return "never" }
        let step: Int64 = span < .milliseconds(10) ? 10_000 : 1_000_000
        return Span(nanoseconds: span.nanoseconds / step * step).timeSpan
    }
}

@Sendable private func span(_ text: String) throws -> Span {
    do { return try Span(timeSpan: text) } catch { throw ValidationError(error.description) }
}

/// Reads a share such as `2%` or `0.5%`, in parts per million.
@Sendable private func share(_ text: String) throws -> Int {
    let number = text.hasSuffix("%") ? String(text.dropLast()) : text
    guard let percent = Double(number), (0...90).contains(percent) else {
        throw ValidationError(
            "cannot read '\(text)' as a share of packets: write 0% to 90%, as in 0.5%"
        )
    }
    return Int(percent * 10_000)
}
