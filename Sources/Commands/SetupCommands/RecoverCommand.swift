// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import Election
import Linux
import StateStore

/// `electctl recover` is the last resort after a majority of the voters is lost for good.
package struct RecoverCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Last resort: start a new cluster from a survivor, at the risk of split brain.",
        discussion: """
            Use it only if a majority of the voters is powered off and cannot be started. If they are \
            merely cut off from this host, they keep their own leader, and the job runs twice.

            Stop electd first. 'recover inspect' shows which survivor has the newest state: run \
            'recover --keep db1,db2,db3' there, and start electd. When the others are back, run \
            'electctl join' on each, with a new token. See 'A majority is lost' in \
            electd-troubleshooting(7).
            """,
        subcommands: [Inspect.self]
    )

    @Option(
        help: ArgumentHelp(
            "The members of the new cluster. At first only this host votes.",
            valueName: "name[,name]"
        )
    )
    var keep: String?
    @Option(
        help: ArgumentHelp(
            "Begin above this epoch, such as the last one of an earlier recovery.",
            valueName: "epoch"
        )
    )
    var above: UInt64?
    @Flag(help: "Put the old identity of this host aside, so that it joins the new cluster.")
    var follow = false
    @Flag(help: "Do not ask.") var yes = false
    @OptionGroup var host: HostOptions

    package init() {}

    package func run() throws {
        // This check cannot be in validate(), which also runs for `recover inspect`.
        if (keep == nil) != follow {
            throw Failure(
                .usage,
                "use --keep on one survivor, --follow on the others, or inspect"
            )
        }
        if follow, above != nil { throw Failure(.usage, "use --above only with --keep") }
        let configuration = try host.configuration()
        if let keep {
            let names: [String]
            do { names = try OperatorValue.names(keep) } catch {
                throw Failure(.usage, "--keep \(error)")
            }
            try begin(at: configuration.stateDirectory, names)
        } else {
            try followRecovered(configuration)
        }
        configuration.warnOfListenMismatch()
    }

    private func begin(at path: String, _ names: [String]) throws(Failure) {
        let record: Record
        do { record = try readRecord(at: path) } catch { throw Failure(error) }
        if let directory = try? Directory.open(path),
            let objection = MachineBinding.objection(to: directory)
        {
            throw Failure(.refused, objection)
        }
        var limits: String = record.limitsOfRecovery
        if let earlier = earlierSurvivor(at: path) {
            limits +=
                " Keep \(earlier) off until you have wiped it, unless it has left its cluster: it was "
                + "recovered before, and never gives way."
        }
        if !yes { try ask("\(record.riskOfRecovering(keeping: names)) \(limits)", "recover") }
        let root: Decree
        do { root = try recover(at: path, keeping: names, above: above ?? 0) } catch {
            throw Failure(error)
        }
        let others = root.state.members.filter { $0.id != record.node }.map { "\($0.id)" }
        standardOutput(lines: [
            "\(path) now belongs to a new cluster, \(root.cluster), with epoch \(root.epoch)",
            "\(run: "systemctl start electd") here"
                + (others.isEmpty
                    ? ""
                    : ", then \(command: "electctl token"), and with that token \(command: "electctl join") on "
                        + others.joined(separator: ", ")),
            "if this host has missed a change of the settings or of the cluster key, repeat it; see "
                + "'A majority is lost' in electd-troubleshooting(7)",
        ])
        if root.state.member(record.node)?.isRecoveredWitness ?? false {
            standardOutput(
                "\(record.node) is a witness, so it leads only until the first server has joined"
            )
        }
        if yes { standardError(limits) }
    }

    /// The recovered host to which this one has given way, if any.
    private func earlierSurvivor(at path: String) -> String? {
        guard let directory = try? Directory.open(path) else { return nil }
        return (try? Tombstone(in: directory))?.survivor
    }

    private func followRecovered(_ configuration: Configuration) throws(Failure) {
        let path = configuration.stateDirectory
        if configuration.join.isEmpty {
            standardError(
                "electctl: Join= in [Cluster] is missing: set it to the address of the recovered host "
                    + "before you start electd"
            )
        }
        // Do not ask if the state is unreadable or the host no longer votes, since no vote is lost.
        if !yes, earlierSurvivor(at: path) == nil, let record = try? readRecord(at: path),
            let risk = record.riskOfFollowing
        {
            try ask(risk, "recover --follow")
        }
        let ending: String?
        do { ending = try followRecovery(at: path) } catch { throw Failure(error) }
        guard let ending else {
            return standardOutput(
                "\(path) contains no identity of a lost cluster; nothing was changed"
            )
        }
        standardOutput(
            "the names of the old files in \(path) now end in .\(ending): \(run: "systemctl start electd"), and this host joins as a new one"
        )
    }

    /// `electctl recover inspect` compares state directories, to choose the host to recover on.
    package struct Inspect: ParsableCommand {
        package static let configuration = CommandConfiguration(
            commandName: "inspect",
            abstract: "Show the contents of state directories, and which is the newest.",
            discussion: "To compare several hosts, copy their directories to one of them."
        )

        @Argument(help: "State directories.", completion: .directory) var directories: [String]

        package init() {}

        package func run() throws {
            var records: [(path: String, record: Record)] = []
            var failures: [Failure] = []
            for path in directories {
                do throws(RecoveringError) {
                    records.append((path, try readRecord(at: path)))
                } catch {
                    failures.append(Failure(error))
                }
            }
            if !records.isEmpty { standardOutput(lines: survivors(records)) }
            for failure in failures.dropLast() { standardError("electctl: \(failure.message)") }
            if let last = failures.last { throw last }
        }
    }
}

func survivors(_ records: [(path: String, record: Record)]) -> [String] {
    var rows = [
        ["DIRECTORY", "NAME", "DECREE", "EPOCH", "LEADER", "PROMISED", "CLUSTER", "VOTERS"]
    ]
    for (path, record) in records {
        let state = record.decided?.state
        rows.append([
            path, "\(record.node)", "\(record.decided?.slot ?? 0)", "\(state?.epoch ?? 0)",
            state.map { "\($0.leader)" } ?? "-", "\(record.promised)",
            record.cluster?.description ?? "-",
            (state?.voters ?? []).map { "\($0)" }.joined(separator: " "),
        ])
    }
    let lines = table(rows, isNumber: [2, 3])
    let members = records.filter { $0.record.decided?.state.member($0.record.node) != nil }
    guard let most = members.max(by: { $0.record.newest < $1.record.newest }) else {
        return lines + ["", "None of them is a member of a cluster: there is nothing to recover."]
    }
    let clusters = Set(members.compactMap { $0.record.cluster?.description })
    guard clusters.count == 1 else {
        return lines + [
            "", "They belong to \(clusters.count) clusters: compare only those of one cluster.",
        ]
    }
    let equals = members.filter { $0.record.newest == most.record.newest }.map {
        "\($0.record.node)"
    }
    let who = equals.subject("has the newest state", "have the same, newest state")
    return lines + [
        "",
        "\(who): recover there if no majority of the voters can be started again. "
            + "If they are only cut off, a recovery causes split brain, so that the job runs twice.",
    ]
}

extension Record {
    /// The number of the newest decided decree. A recovery cannot use one that was only accepted.
    fileprivate var newest: UInt64 { decided?.slot ?? 0 }

    fileprivate func riskOfRecovering(keeping names: [String]) -> String {
        let left = (decided?.state.members ?? []).map { "\($0.id)" }
            .filter { $0 != "\(node)" && !names.contains($0) }
        return """
            \(node) starts a new cluster from decree \(decided?.slot ?? 0), the newest that it knows. \
            Later decrees are lost, and \(leftBehind(left)).
            """
    }

    /// The warning about the cases in which R25 (recovery) cannot prevent split brain.
    fileprivate var limitsOfRecovery: String {
        let twice = "there are two clusters, and the job runs twice"
        guard decided?.state.voters.contains(node) ?? false else {
            return "\(node) had no vote, so the old voters do not give way to it: if a majority of "
                + "them runs, \(twice). Keep them off."
        }
        return """
            A host that returns and reaches \(node) stops voting. But if a majority of the old voters has \
            a leader now, or returns and cannot reach \(node), \(twice). \
            A host that was only cut off also stops voting when it first reaches \(node), unless it has a leader.
            """
    }

    /// The warning to confirm before `--follow`; nil if this identity belongs to no cluster.
    fileprivate var riskOfFollowing: String? {
        let advice = "Do not do this on a host that a running cluster still needs."
        if let decided {
            return """
                \(node) leaves cluster \(decided.cluster), of which it knows decree \(decided.slot), and \
                gives up its vote there forever. \(advice)
                """
        }
        guard case .bootstrap = origin else { return nil }
        return
            "\(node) will not take part in creating its cluster, and gives up its vote there. \(advice)"
    }
}

func leftBehind(_ names: [String]) -> String {
    if names.isEmpty { return "every member is kept" }
    return names.subject("is no longer a member", "are no longer members")
}
