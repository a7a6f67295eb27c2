// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Election
import Simulator

/// `electsim shape`: simulates an operator's own cluster, and advises a lease for it.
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

    static let ppmPerPercent = 10_000.0
    private static let lossPercents = 0.0...90.0

    @Option(help: "How many voters there are, 1 to 15.")
    var members = 3

    @Option(help: "The time to another host and back, as ping prints it.", transform: parseSpan)
    var roundTrip = TimeSpan.microseconds(200)

    @Option(help: "How long a sync of the state directory takes.", transform: parseSpan)
    var sync = TimeSpan.milliseconds(1)

    @Option(help: "How many packets are lost, as 2%.", transform: parsePPM)
    var loss = 0

    @Option(help: "The lease that is set.", transform: parseSpan)
    var lease: TimeSpan = Configuration.defaultLease

    @Option(help: "The heartbeat that is set. Default: a tenth of the lease.", transform: parseSpan)
    var heartbeat: TimeSpan?

    @Option(
        help: "How long the leader's link is silent, about twice a minute.",
        transform: parseSpan
    )
    var silence = TimeSpan.zero

    @Option(help: "How many followers are down while the job is watched.")
    var down = 0

    @Option(help: "How long the job is watched.", transform: parseSpan)
    var watch = TimeSpan.seconds(600)

    @Option(help: "How many times the leader's host fails.")
    var failures = 50

    /// How many voters can fail while a majority is left.
    var spareVoters: Int { (members - 1) / 2 }

    /// The limits of the lease and the heartbeat are those of electd's own settings. The other upper limits
    /// are merely generous.
    func validate() throws {
        try require(
            members,
            in: 1...Plan.founderCountMax,
            "--members must be from 1 to \(Plan.founderCountMax)"
        )
        try require(
            lease,
            in: .milliseconds(20)...(.seconds(60)),
            "--lease must be from 20ms to 60s"
        )
        try require(
            max(roundTrip, sync),
            in: .zero...(.seconds(10)),
            "--round-trip and --sync must be at most 10s"
        )
        if let heartbeat {
            let allowed = TimeSpan.milliseconds(1)...TimeSpan.milliseconds(lease.millisecondsUp / 3)
            try require(
                heartbeat,
                in: allowed,
                "--heartbeat must be from 1ms to a third of the lease"
            )
        }
        try require(silence, in: .zero...(.seconds(60)), "--silence must be at most 60s")
        try require(
            down,
            in: 0...spareVoters,
            "--down must be from 0 to \(spareVoters), to leave a majority"
        )
        try require(
            watch,
            in: .seconds(60)...(.seconds(24 * 60 * 60)),
            "--watch must be from 1min to 24h"
        )
        try require(failures, in: 1...10_000, "--failures must be from 1 to 10000")
    }

    private func require<Value: Comparable>(
        _ value: Value,
        in range: ClosedRange<Value>,
        _ message: String
    ) throws {
        if !range.contains(value) { throw ValidationError(message) }
    }

    func run() throws {
        TrapReporter.install()
        var shape = ClusterShape(
            memberCount: members,
            roundTrip: roundTrip,
            syncTime: sync,
            lossPPM: loss,
            lease: lease
        )
        shape.heartbeat = heartbeat ?? shape.heartbeat
        shape.outage = silence
        shape.downCount = down

        let failovers = shape.measureFailovers(count: spareVoters > 0 ? failures : 0)
        report(failovers)
        let job = shape.watchJob(for: watch)
        if let job { report(job) }
        // The leader may have had to choose a longer lease than the one that is set.
        shape.lease = max(lease, failovers.lease, job?.lease ?? lease)
        reportMargin(of: shape)
        reportAdvice(shape.advised())
    }

    @Sendable private static func parseSpan(_ text: String) throws -> TimeSpan {
        do { return try TimeSpan(timeSpan: text) } catch {
            throw ValidationError(error.description)
        }
    }

    /// Reads a share such as `2%` or `0.5%`, and returns it in parts per million.
    @Sendable private static func parsePPM(_ text: String) throws -> Int {
        let number = text.hasSuffix("%") ? String(text.dropLast()) : text
        guard let percent = Double(number), lossPercents.contains(percent) else {
            throw ValidationError(
                "cannot read '\(text)' as a share of packets: write 0% to 90%, as in 0.5%"
            )
        }
        return Int(percent * ppmPerPercent)
    }
}
