// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Control
import ElectClient
import ElectTypes
import JobTypes
import Linux

/// `electctl job` tells monitoring and scripts whether the job runs anywhere in the cluster.
package struct JobCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "job",
        abstract: "Check whether the job runs, on any host: exit 0 yes, 3 no, 4 unknown.",
        discussion: """
            The job runs only if all of it does, including each Program= and the virtual IP. The answer \
            is a hint, and never a permission to act as the leader.
            """
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Wait until the job runs.") var wait = false
    @OptionGroup var waiting: WaitOption
    @Flag(name: .shortAndLong, help: "Print only errors and --json.") var quiet = false
    @Flag(help: "Print the state as JSON.") var json = false

    package init() {}

    package func validate() throws {
        if waiting.timeout != nil, !wait { throw ValidationError("--timeout needs --wait") }
    }

    package func run() throws {
        var job: JobStatus?
        func judge(_ status: Status) throws(ClientError) -> Verdict {
            job = status.job
            guard let job else { throw .answered(.unsure(status.text)) }
            let kind = job.kind
            // The diagnosis does not mention a job that does not exist.
            let line = kind == .none ? job.text : Diagnosis(of: status, at: .now()).line
            return kind == .running ? .yes(line) : kind == .unknown ? .unknown(line) : .no(line)
        }

        let verdict: Verdict
        if wait {
            let daemon = socket.daemon.within(waiting.timeout)
            verdict = try daemon.wait(.init(goal: "until the job runs")) { try judge($0).progress }
        } else {
            verdict = try judge(socket.daemon.status())
        }
        if json, let job {
            standardOutput(job.json)
        } else if !quiet {
            standardOutput(verdict.reason)
        }
        switch verdict {
        case .yes: break
        case .no: throw Failure(.no)
        case .unknown: throw Failure(.unknown)
        }
    }
}
