// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
package import CommandSupport
import Config
package import Control
package import ElectClient
import ElectTypes
package import JobTypes
import Linux

/// A command that waits for a yes which can become a no again. On a host with several clusters, all
/// of them must therefore say yes in the same round.
package protocol AwaitedCheck: ParsableCommand {
    /// What the command waits for; nil if it asks only once.
    var goal: String? { get }
    var socket: SocketOption { get }
    var waiting: WaitOption { get }

    func ask(_ daemon: LocalDaemon, _ runs: inout RunWait) throws(ClientError) -> Verdict
    func conclude(_ verdict: Verdict) throws(Failure)
}

extension AwaitedCheck {
    package var daemon: LocalDaemon { socket.daemon.within(waiting.timeout) }

    func check() throws {
        let daemon = daemon
        var runs = RunWait()
        guard let goal else { return try conclude(ask(daemon, &runs)) }
        try conclude(daemon.poll(.init(goal: goal)) { try ask(daemon, &runs).progress })
    }
}

/// `electctl ok-to-stop` guards maintenance: it fails if stopping this host would cause an outage.
package struct OkToStopCommand: AwaitedCheck {
    package static let configuration = CommandConfiguration(
        commandName: "ok-to-stop",
        abstract: "Check whether this host may be stopped now: exit 0 yes, 3 no, 4 unknown.",
        discussion: """
            The answer is yes if the other voters form a quorum, and another host runs the job or is \
            ready to take it, and no scheduled run is at work here. Two hosts that ask at the same time \
            can both get a yes, so let them take turns with 'electctl lock'.
            """
    )

    @OptionGroup package var socket: SocketOption
    @Flag(help: "Wait until this host may be stopped.") var wait = false
    @OptionGroup package var waiting: WaitOption
    @Flag(name: .shortAndLong, help: "Do not print the answer.") var quiet = false

    package init() {}

    package func validate() throws {
        if waiting.timeout != nil, !wait { throw ValidationError("--timeout needs --wait") }
    }

    package var goal: String? { wait ? "until this host may be stopped" : nil }

    package func run() throws { try check() }

    package func conclude(_ verdict: Verdict) throws(Failure) {
        switch verdict {
        case .yes(let reason):
            report("this host may be stopped: \(reason)")
        case .no(let reason):
            report("do not stop this host: \(reason)")
            throw Failure(.no)
        case .unknown(let reason):
            report("cannot tell whether this host may be stopped, because \(reason)")
            throw Failure(.unknown)
        }
    }

    package func ask(_ daemon: LocalDaemon, _ runs: inout RunWait) throws(ClientError) -> Verdict {
        let survey = try MaintenanceCheck(asking: daemon)
        let note = survey.status.noteOnLockedCommands
        if let run = runs.obstacle(in: survey.status), survey.status.answer.role == .leader {
            return .no(run + note)
        }
        return switch survey.mayStop(survey.status.selfName) {
        case .yes(let reason): .yes(reason + note)
        case .no(let reason): .no(reason + note)
        case .unknown(let reason): .unknown(reason + note)
        }
    }

    private func report(_ answer: String) {
        // One cluster's yes must not read like the answer for the whole host.
        let limit = Instance.local.count > 1 ? "for the cluster \(Instance.current) alone, " : ""
        if !quiet { standardOutput(limit + answer.printable) }
    }
}

/// `electctl wait-ready` holds a rolling restart back until this host can be relied on again.
package struct WaitReadyCommand: AwaitedCheck {
    package static let configuration = CommandConfiguration(
        commandName: "wait-ready",
        abstract: "Wait until this host is up and passes its health checks, and any job runs.",
        discussion: "Run it after maintenance, before you go on to the next host."
    )

    @OptionGroup package var socket: SocketOption
    @OptionGroup package var waiting: WaitOption
    @Flag(name: .shortAndLong, help: "Do not print the answer.") var quiet = false

    package init() {}

    package var goal: String? { "until this host is ready and the job runs" }

    package func run() throws { try check() }

    package func ask(_ daemon: LocalDaemon, _: inout RunWait) throws(ClientError) -> Verdict {
        try MaintenanceCheck(asking: daemon).isBack()
    }

    package func conclude(_ verdict: Verdict) {
        if !quiet { standardOutput(verdict.reason) }
    }
}
