// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Doctor
import ElectTypes
import JobCommands
import MaintenanceCommands
import QueryCommands
import SetupCommands

/// How a command treats a host that is in several clusters, if no option or variable selects one.
///
/// The rule is that a command works on the default cluster, says which clusters it has left out,
/// and accepts `--all`. A new command therefore needs no entry here unless it is an exception.
struct Scope {
    /// Whether the command is about the host itself, and so covers all clusters without `--all`.
    var isHost = false
    /// Whether `--all` may run the command once for each cluster.
    var isRepeatable = true
    /// Whether the command mentions the clusters that it leaves out.
    var isForPeople = true
    /// The verdict after a run for each cluster, if all have succeeded and if any has failed.
    var verdicts = (yes: "the command has covered all clusters", no: "the command has failed")

    init(of command: any ParsableCommand) {
        switch command {
        case is OkToStopCommand:
            isHost = true
            verdicts = ("this host may be stopped", "do not stop this host")
        case is WaitReadyCommand:
            isHost = true
            verdicts = ("this host is ready", "this host is not ready")
        case is DoctorCommand:
            isHost = true
            verdicts = ("this host is in order", "this host needs attention")
        case let drain as DrainCommand where drain.name == nil:
            isHost = true
            verdicts = (
                "this host is drained until you run \(command: "electctl --all undrain")",
                "this host may still lead; \(command: "electctl --all undrain") undoes the other drains"
            )
        case is JobCommand:
            verdicts = ("all jobs run", "not every job is known to run")
        case is IsLeaderCommand:
            isForPeople = false
            verdicts = ("this host leads all its clusters", "this host does not lead them all")

        // An address includes the port, and each cluster has its own, like its key and its state.
        case let set as SetCommand:
            isRepeatable = !set.assignments.contains { $0.hasPrefix("address=") }
        case is KeyCommand.Rotate, is RecoverCommand:
            isRepeatable = false

        // The lock of one cluster is enough to make its hosts take turns.
        case is LockCommand, is UnlockCommand:
            isForPeople = false
            isRepeatable = false

        // These serve scripts, never end, or are not about a cluster that the host is in.
        case let leader as LeaderCommand:
            isForPeople = false
            isRepeatable = !leader.watch
        case is WaitLeaderCommand:
            isForPeople = false
        case let members as MembersCommand:
            isForPeople = !(members.watch || members.up || members.ready || members.label != nil)
            isRepeatable = !members.watch
        case is WatchCommand, is MetricsCommand, is RunCommand, is HoldAddressCommand,
            is CreateCommand, is JoinCommand, is InitCommand, is KeyCommand.Generate,
            is RecoverCommand.Inspect, is SandboxCommand, is CompletionCommand:
            isForPeople = false
            isRepeatable = false
        case let check as CheckCommand:
            isForPeople = check.once
            isRepeatable = check.once
        default: break
        }
    }
}
