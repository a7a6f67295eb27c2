// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Control
import Doctor
import ElectClient
import ElectTypes
import Election
import JobRules
import JobTypes
import Linux

/// `electctl status` shows this host's view of the cluster on one page.
package struct StatusCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show who leads, the quorum, the members, and any problem.",
        discussion: """
            Exits with status 4 if this host does not know who leads.

            Example:
              electctl status --json >status.json
            """
    )

    @OptionGroup var socket: SocketOption
    @OptionGroup var timeout: QueryTimeoutOption
    @Flag(help: "Print the status as JSON, the same as in status.json.") var json = false

    package init() {}

    package func run() throws {
        let daemon = try timeout.daemon(at: socket.path)
        // Fetch the history first, so that the status is fresh when it is printed.
        let newest = json ? nil : daemon.recentHistory.last
        var status = try daemon.status()
        let now = UInt64(.now())
        if json {
            standardOutput(status.json)
        } else {
            // The answer may have expired on its way here.
            if status.answer.role(at: now) != status.answer.role { status.forgetObservations() }
            let units = UnitReport(besideSocket: socket.path)
            let paint = TerminalColours(isOn: wantsColour())
            let page = status.page(
                at: now,
                paint,
                width: terminalWidth,
                units: units,
                newest: newest
            )
            standardOutput(page: page)
        }
        if status.answer.role(at: now) == .unsure { throw Failure(.unknown) }
    }
}

extension LocalDaemon {
    /// The newest history entries. Errors are ignored, because the callers can do without them.
    var recentHistory: [HistoryEntry] {
        (try? briefly.read { electd throws(ClientError) in try electd.history(limit: 8) }) ?? []
    }
}

extension Status {
    /// - Parameter width: that of the terminal; nil if the page goes into a pipe or a file.
    func page(
        at now: UInt64,
        _ paint: TerminalColours,
        width: Int? = nil,
        units: UnitReport = UnitReport([]),
        newest: HistoryEntry? = nil
    ) -> [String] {
        let diagnosis = Diagnosis(of: self, at: Instant(now))
        let change = newest?.decree == answer.decree ? newest : nil
        // The last outage is left out during a problem, or a reader would take it for the present one.
        let outage = diagnosis.mainProblem == nil ? lastOutage : nil
        let head: [String] =
            [paint.headline(of: diagnosis)] + advice(diagnosis) + ["Cluster  \(cluster.printable)"]
        let facts = facts(change, outage, at: now, paint)
        let details: [[String]] = [
            pause(at: now, paint), lockLines, keyChange(paint),
            readiness(paint), wait(at: now), units.page(paint),
            [""],
            memberTable(at: now, paint, width: width),
        ]
        return head + facts + details.joined()
    }

    var summary: String {
        let leader =
            answer.leader.map { "\($0) leads under epoch \(answer.epoch)" } ?? "unsure: \(text)"
        let work = job.flatMap { $0.host == nil || $0.kind == .none ? nil : "; \($0.text)" } ?? ""
        return "\(leader); \(quorum.reachable) of \(quorum.voters) voters reachable\(work)"
    }

    /// The lines that say what neither the headline nor the table says.
    private func facts(
        _ change: HistoryEntry?,
        _ outage: Outage?,
        at now: UInt64,
        _ paint: TerminalColours
    ) -> [String] {
        let tolerance = spare > 0 ? "; \(counted(spare, "host")) may fail" : ""
        let quorum = "Quorum   \(majority(at: now, paint, adding: tolerance))"
        guard answer.role(at: now) != .unsure, let leader = answer.leader else {
            let lost = answer.role == .unsure ? sinceBoottime : answer.validUntil
            return ["Leader   \(paint.bad("unknown")) for \(brief(now, minus: lost))", quorum]
        }
        let electedAt = missedElection ? nil : epochSince
        let tenure = electedAt.map { ", elected \(age(of: $0, at: now)) ago" } ?? ""
        var lines = [
            "Leader   \(paint.good(leader.printable))\(tenure), epoch \(answer.epoch)", quorum,
        ]
        if let change, Cause(name: change.cause) != .down {
            // A host that has learned of the change late does not know when it happened.
            let time = change.wasLearnedLate == true ? "" : "\(age(of: change.time, at: now)) ago: "
            lines.append("Changed  \(time)\(change.message)".printable)
        }
        if let outage {
            let age = brief(now, minus: outage.endedBoottime)
            lines.append("Outage   ended \(age) ago: \(outage.text)".printable)
        }
        return lines
    }

    /// The age of a timestamp in whole seconds. `since` is known on both clocks, and connects them.
    private func age(of time: String, at now: UInt64) -> String {
        guard let known = unixSeconds(timestamp: since), let then = unixSeconds(timestamp: time)
        else { return "some time" }
        let seconds = known - then + Int((Instant(now) - Instant(sinceBoottime)).wholeSeconds)
        return TimeSpan.seconds(max(1, seconds)).roundedText
    }

    /// The line about a pause of failover. The reader may not know of the pause, although it can be
    /// the reason why there is no leader.
    private func pause(at now: UInt64, _ paint: TerminalColours) -> [String] {
        guard pausedUntil > now else { return [] }
        let left = brief(pausedUntil, minus: now)
        return ["Paused   \(paint.bad("for another \(left)")): \(Status.pauseEffect)"]
    }

    private func keyChange(_ paint: TerminalColours) -> [String] {
        guard let rotation = UnfinishedRotation(self) else { return [] }
        return ["Key      \(paint.bad(rotation.cause)): \(rotation.remedy)"]
    }

    private func readiness(_ paint: TerminalColours) -> [String] {
        unreadyReasons.map { "Ready    \(paint.bad("no")): \($0.printable)" }
    }

    /// The line about a wait that keeps this host from taking over a job that runs.
    private func wait(at now: UInt64) -> [String] {
        guard let readyAt, let readyCommand = readyCommand?.printable else { return [] }
        // The wait protects only a job that works. For one that fails, the hosts take turns.
        let mayBeTried =
            answer.role == .follower && pausedUntil <= now
            && members.contains { $0.name == selfName && $0.mayLead }
        let left = "\(brief(max(readyAt, now), minus: now)) more"
        let length =
            switch mayBeTried ? job?.kind : nil {
            case .failed: "only for its turn, if the leader gives up and no host is ready"
            case .starting: "\(left), or only for its turn if this start fails"
            default: left
            }
        return ["Wait     \(length); if the cause is repaired, '\(readyCommand)' ends the wait"]
    }

    /// The advice for the problem in the headline, and then the other problems with theirs.
    private func advice(_ diagnosis: Diagnosis) -> [String] {
        let inHeadline = diagnosis.problems.prefix(1).first { diagnosis.text.contains($0.message) }
        return diagnosis.problems.flatMap { problem -> [String?] in
            switch problem.kind {
            // These have a line of their own.
            case .paused: return []
            case .notReady where unready == [selfName]: return []
            case .unitMissing: return ["Differs  \(problem.message)"]
            default:
                // The main problem may pass by itself, as when the job is starting.
                let label = problem == diagnosis.mainProblem ? "Next     " : "Repair   "
                return [
                    problem == inHeadline ? nil : "Problem  \(problem.message)",
                    problem.caveat.map { "Note     \($0)" }, label + problem.remedy,
                    problem.lastResort.map { "Warning  \($0)" },
                ]
            }
        }.compactMap { $0?.printable }
    }

    static var pauseEffect: String {
        "no other member becomes leader automatically; see \(command: "electctl resume --help")"
    }

    private func majority(at now: UInt64, _ paint: TerminalColours, adding tolerance: String)
        -> String
    {
        if quorum.voters == 0 { return paint.bad("none: no voter is known yet") }
        if members.contains(where: { $0.condition == .unknown }) {
            return paint.bad("unknown, because this status has expired")
        }
        let count =
            "\(quorum.reachable) of \(quorum.voters) voters reachable, \(quorum.needed) needed"
        guard quorum.reachable >= quorum.needed else { return paint.bad("none: \(count)") }
        // Without a leader, voters count as reachable for a while after this host was cut off.
        return answer.role(at: now) == .unsure ? count : count + tolerance
    }

    private func memberTable(at now: UInt64, _ paint: TerminalColours, width: Int?) -> [String] {
        if members.isEmpty { return ["This host is not a member of a cluster yet."] }
        var rows = [["  MEMBER", "ROLE", "STATE", "PRIORITY", "ADDRESSES"]]
        for member in members {
            let mark = member.leader && answer.role(at: now) != .unsure ? "*" : " "
            rows.append([
                "\(mark) \(member.name)",
                member.role.rawValue,
                state(of: member, at: now),
                String(member.priority),
                member.addresses.joined(separator: " "),
            ])
        }
        let lines = table(rows, isNumber: [3], dispensable: [3], width: width)
        return [paint.head(lines[0])]
            + zip(members, lines.dropFirst()).map { member, line in
                member.condition == .answering && !unready.contains(member.name)
                    ? line : paint.bad(line)
            }
    }

    private func state(of member: Member, at now: UInt64) -> String {
        let job: [String] = withoutJob.contains(member.name) ? ["lacks the job"] : []
        let seen =
            member.name == selfName
            ? ["this host"]
            : member.observation(at: Instant(now), hasStopped: stopped.contains(member.name))
        return (member.agreedState(unready: unready) + job + seen).listed
    }
}

private func brief(_ later: UInt64, minus earlier: UInt64) -> String {
    (Instant(later) - Instant(earlier)).roundedText
}
