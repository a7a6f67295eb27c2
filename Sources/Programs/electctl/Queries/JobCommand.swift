// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectClient
import ElectTypes
import Linux

/// `electctl job` tells monitoring and scripts whether the job runs anywhere in the cluster.
struct JobCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "job",
        abstract: "Check whether the job runs, on any host: exit 0 yes, 3 no, 4 unknown.",
        discussion: "The answer is a hint, and never a permission to act as the leader."
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Wait until the job runs.") var wait = false
    @Option(
        help: ArgumentHelp(
            "With --wait: exit with status 124 after this time; 0 is never. Default: 0.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var timeout: Span?
    @Flag(name: .shortAndLong, help: "Print nothing.") var quiet = false
    @Flag(help: "Print the state as JSON.") var json = false

    private static let pollInterval = Span.milliseconds(50)

    func validate() throws {
        if timeout != nil, !wait { throw ValidationError("--timeout needs --wait") }
    }

    func run() throws {
        let job: JobStatus
        do { job = try wait ? awaitJob() : ask() } catch let error as ClientError {
            throw Failure(error)
        }
        if json {
            standardOutput(job.json)
        } else if !quiet {
            standardOutput(job.message(at: .now()).printable)
        }
        if job.kind != .running { throw Failure(job.kind == .unknown ? .unknown : .no) }
    }

    private func ask(within limit: Span = .seconds(5)) throws(ClientError) -> JobStatus {
        var electd = try Electd(socket: socket.path)
        electd.timeout = Duration(limit)
        guard let job = try acrossRestart({ () throws(ClientError) in try electd.status() }).job
        else {
            throw .answered(.unsure("this electd is too old to know the job; restart it"))
        }
        return job
    }

    /// electd may not run yet, or restart meanwhile.
    private func awaitJob() throws -> JobStatus {
        let end = timeout.flatMap { $0 == .zero ? nil : Instant.now() + $0 } ?? .never
        var noticeAt = Instant.now() + progressDelay
        while true {
            let obstacle: String
            do throws(ClientError) {
                let job = try ask(within: min(.seconds(5), max(end - .now(), .seconds(1))))
                if job.kind == .running { return job }
                obstacle = job.message(at: .now()).printable
            } catch .answered(.busy(let text)) {
                obstacle = text
            } catch {
                guard error.exitCode == .unreachable else { throw error }
                obstacle = error.description
            }
            if end <= .now() {
                throw Failure(.timedOut, "the job did not run in time: \(obstacle)")
            }
            if noticeAt <= .now() {
                standardError("electctl: waiting for the job: \(obstacle)")
                noticeAt = .never
            }
            sleep(for: Self.pollInterval)
        }
    }
}
