// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectClient
import ElectTypes
import JobRules
import Linux

/// `electctl status` shows this host's view of the cluster on one page.
struct StatusCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show whether the job runs, who leads, the quorum and the members.",
        discussion: "Exits with status 4 if this host does not know who leads."
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Print the status as JSON, the same as in status.json.") var json = false

    func run() throws {
        // Fetch the history first, so that the status is fresh when it is printed.
        let newest = json ? nil : newestDecree()
        let status: Status
        do { status = try Electd.status(at: socket.path) } catch { throw Failure(error) }
        let now = UInt64(.now())
        if json {
            standardOutput(status.json)
        } else {
            let units = UnitReport(besideSocket: socket.path)
            let paint = TerminalColours(isOn: wantsColour())
            standardOutput(page: status.page(at: now, paint, units: units, newest: newest))
        }
        if status.answer.role(at: now) == .unsure { throw Failure(.unknown) }
    }

    /// The newest history entry. Errors are ignored, because the status is useful without it.
    private func newestDecree() -> HistoryEntry? {
        guard var electd = try? Electd(socket: socket.path) else { return nil }
        electd.timeout = .seconds(1)
        return try? electd.history(limit: 1).last
    }
}

extension Status {
    func page(
        at now: UInt64,
        _ paint: TerminalColours,
        units: UnitReport = UnitReport([]),
        newest: HistoryEntry? = nil
    ) -> [String] {
        let diagnosis = Diagnosis(of: self, at: Instant(now))
        // The headline has no label, because scripts treat a line starting with `Job` as a fault.
        let headline = job == nil ? [] : [paint.headline(of: diagnosis)]
        let head = [
            "Cluster  \(cluster.printable)",
            "Host     \(selfName.printable), \(standing(at: now, paint))",
            "Leader   \(leadership(at: now, paint))",
            "Quorum   \(majority(paint))",
            "Since    \(since) (\(brief(now, minus: sinceBoottime))): \(lastChange(newest))"
                .printable,
        ]
        let parts: [[String]] = [
            headline, head, epochAge(at: now), outage(diagnosis, at: now), pause(at: now, paint),
            locks.map { "Lock     \(holder(of: $0))" }, keyChange(paint), readiness(paint),
            wait(at: now), advice(diagnosis), units.page(paint), [""], memberTable(at: now, paint),
        ]
        return Array(parts.joined())
    }

    var summary: String {
        let leader =
            answer.leader.map { "\($0) leads under epoch \(answer.epoch)" } ?? "unsure: \(text)"
        let work = job.flatMap { $0.host == nil || $0.kind == .none ? nil : "; \($0.text)" } ?? ""
        return "\(leader); \(quorum.reachable) of \(quorum.voters) voters reachable\(work)"
    }

    /// Describes the last change from the history. If the history and the status are at different
    /// decrees, the status text is used instead.
    private func lastChange(_ newest: HistoryEntry?) -> String {
        if answer.role == .unsure { return job == nil ? text : "this host knows no leader" }
        guard let newest, newest.decree == answer.decree else { return text }
        // Add the time of the change if it precedes `since`, which is also reset by a restart or a
        // loss of the quorum.
        return newest.message + (newest.time < since ? " (at \(newest.time))" : "")
    }

    private func epochAge(at now: UInt64) -> [String] {
        guard answer.role(at: now) != .unsure, let epochSince else { return [] }
        return ["Epoch    \(answer.epoch) since \(epochSince.printable)"]
    }

    /// The line about the last outage. It is left out while there is a problem, because a reader
    /// would mistake it for the present outage.
    private func outage(_ diagnosis: Diagnosis, at now: UInt64) -> [String] {
        guard diagnosis.mainProblem == nil, let last = lastOutage else { return [] }
        let age = brief(now, minus: last.endedBoottime)
        return ["Outage   \(last.ended) (\(age)): \(last.text)".printable]
    }

    private func standing(at now: UInt64, _ paint: TerminalColours) -> String {
        switch answer.role(at: now) {
        case .leader: paint.good("leader")
        case .follower: "follower"
        case .unsure: paint.bad("unsure")
        }
    }

    private func leadership(at now: UInt64, _ paint: TerminalColours) -> String {
        if answer.role(at: now) != .unsure, let leader = answer.leader {
            let left = brief(answer.validUntil, minus: now)
            return
                "\(paint.good(leader.printable)), epoch \(answer.epoch), the lease has \(left) left"
        }
        if answer.epoch == 0 { return "\(paint.bad("unsure")), and no cluster yet" }
        let unsure = "\(paint.bad("unsure")), epoch \(answer.epoch) at least"
        if answer.role == .unsure { return unsure }
        return "\(unsure): the lease has expired, and electd has reported nothing since"
    }

    /// The line about a pause of failover. The reader may not know of the pause, although it can be
    /// the reason why there is no leader.
    private func pause(at now: UInt64, _ paint: TerminalColours) -> [String] {
        guard pausedUntil > now else { return [] }
        let left = brief(pausedUntil, minus: now)
        return ["Paused   \(paint.bad("for another \(left)")): \(Status.pauseEffect)"]
    }

    private func keyChange(_ paint: TerminalColours) -> [String] {
        guard !withoutNewKey.isEmpty else { return [] }
        let names = withoutNewKey.joined(separator: ", ").printable
        return [
            "Key      \(paint.bad("the new cluster key is missing on \(names)")): copy it there"
        ]
    }

    private func readiness(_ paint: TerminalColours) -> [String] {
        unreadyReasons.map { "Ready    \(paint.bad("no")): \($0.printable)" }
    }

    /// The line about a wait that keeps this host from taking over a job that runs.
    private func wait(at now: UInt64) -> [String] {
        if let readyAt, let readyCommand {
            let left = brief(max(readyAt, now), minus: now)
            return [
                "Wait     \(left) more; if the cause is repaired, '\(readyCommand)' ends the wait"
            ]
        }
        let isMarkedDown = members.contains { $0.name == selfName && !$0.up }
        guard isMarkedDown, answer.role(at: now) == .follower else { return [] }
        // The status does not say whether the leader hears this host, so name both causes.
        return [
            "Wait     this host counts as down; check that its packets reach the leader",
            "         after repeated outages it waits for up to 32 times down-after, "
                + "or until 'systemctl restart electd'",
        ]
    }

    /// The lines for the problems and warnings that the headline does not mention.
    private func advice(_ diagnosis: Diagnosis) -> [String] {
        diagnosis.problems.compactMap { problem -> String? in
            if problem == diagnosis.mainProblem {
                return problem.lastResort.map { "Warning  \($0)" }
            }
            switch problem.kind {
            case .paused: return nil
            case .notReady where unready == [selfName]: return nil
            case .unitMissing: return "Differs  \(problem.message)"
            default: return "Repair   \(problem.statement): \(problem.remedy)"
            }
        }.map(\.printable)
    }

    static let pauseEffect =
        "no other member becomes leader automatically; see 'electctl resume --help'"

    private func majority(_ paint: TerminalColours) -> String {
        if quorum.voters == 0 { return paint.bad("none: no voter is known yet") }
        let count =
            "\(quorum.reachable) of \(quorum.voters) voters reachable, \(quorum.needed) needed"
        guard quorum.reachable >= quorum.needed else { return paint.bad("none: \(count)") }
        return "\(count); \(counted(spare, "host")) may fail"
    }

    private func memberTable(at now: UInt64, _ paint: TerminalColours) -> [String] {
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
        let lines = table(rows, isNumber: [3])
        return [paint.head(lines[0])]
            + zip(members, lines.dropFirst()).map { member, line in
                member.up && member.reachable && !unready.contains(member.name)
                    ? line : paint.bad(line)
            }
    }

    private func state(of member: Member, at now: UInt64) -> String {
        var agreed = member.up ? "up" : "down"
        if member.drained { agreed += ", drained" }
        if unready.contains(member.name) { agreed += ", not ready" }
        if withoutJob.contains(member.name) { agreed += ", lacks the job" }
        if member.name == selfName { return "\(agreed), this host" }
        // A member that went down often must answer for a while before it is up again.
        if member.reachable { return member.up ? agreed : "\(agreed), answers again" }
        guard let lastHeard = member.lastHeard else { return "\(agreed), never heard" }
        // A host that is down but was just heard either receives nothing, or has just stopped
        // cleanly.
        if !member.up, Instant(now) - Instant(lastHeard) < .seconds(2) {
            return "\(agreed), heard \(ageInTable(now, minus: lastHeard)) ago, does not answer"
        }
        return "\(agreed), silent for \(ageInTable(now, minus: lastHeard))"
    }
}

private func brief(_ later: UInt64, minus earlier: UInt64) -> String {
    (Instant(later) - Instant(earlier)).roundedText
}

/// Formats an age for the member table, without fractions because scripts parse the table.
private func ageInTable(_ later: UInt64, minus earlier: UInt64) -> String {
    let age = max(.zero, Instant(later) - Instant(earlier))
    return age < .seconds(1)
        ? Span.milliseconds(age.wholeMilliseconds).timeSpan
        : Span.seconds(age.wholeSeconds).roundedText
}
