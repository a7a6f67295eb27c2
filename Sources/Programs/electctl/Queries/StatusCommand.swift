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
        // This comes first, so that the status is fresh when it is printed.
        let newest = json ? nil : newestDecree()
        let status: Status
        do throws(ClientError) {
            var electd = try Electd(socket: socket.path)
            status = try electd.status()
        } catch {
            throw Failure(error, advising: socket)
        }
        let now = UInt64(.now())
        if json {
            standardOutput(status.json)
        } else {
            let units = UnitReport(besideSocket: socket.path)
            let paint = Paint(isOn: wantsColour())
            standardOutput(page: status.page(at: now, paint, units: units, newest: newest))
        }
        if status.answer.role(at: now) == .unsure { throw Failure(.unknown) }
    }

    /// The page is useful without the history, so a failure is not reported.
    private func newestDecree() -> HistoryEntry? {
        guard var electd = try? Electd(socket: socket.path) else { return nil }
        electd.timeout = .seconds(1)
        return try? electd.history(limit: 1).last
    }
}

extension Status {
    func page(
        at now: UInt64,
        _ paint: Paint,
        units: UnitReport = UnitReport([]),
        newest: HistoryEntry? = nil
    ) -> [String] {
        let head = [
            "Cluster  \(cluster)",
            "Host     \(selfName), \(standing(at: now, paint))",
            "Leader   \(leadership(at: now, paint))",
            "Quorum   \(majority(paint))",
            "Since    \(since) (\(brief(now, minus: sinceBoottime))): \(lastChange(newest))",
        ]
        let parts: [[String]] = [
            verdict(at: now, paint), head, outage(at: now), pause(at: now, paint), keyChange(paint),
            readiness(paint), repairs(paint), differences, units.page(paint), [""],
            memberTable(at: now, paint),
        ]
        return Array(parts.joined())
    }

    var summary: String {
        let leader =
            answer.leader.map { "\($0) leads under epoch \(answer.epoch)" } ?? "unsure: \(text)"
        let work = job.flatMap { $0.host == nil || $0.kind == .none ? nil : "; \($0.text)" } ?? ""
        return "\(leader); \(quorum.reachable) of \(quorum.voters) voters reachable\(work)"
    }

    /// Without a leader, the daemon's own text says why. It also serves if the history is not at the
    /// same decree as the status.
    private func lastChange(_ newest: HistoryEntry?) -> String {
        guard answer.role != .unsure, let newest, newest.decree == answer.decree else {
            return text
        }
        // Only the daemon's text names the hosts that wait for admission.
        let requests = text.split(separator: "; ").filter { $0.contains(" asks to join: ") }
        // `since` also starts again after a restart, or after a time without a quorum.
        let event = newest.message + (newest.time < since ? " (at \(newest.time))" : "")
        return ([event] + requests.map(String.init)).joined(separator: "; ").printable
    }

    /// It has no label, because scripts take the label `Job` for a fault.
    private func verdict(at now: UInt64, _ paint: Paint) -> [String] {
        guard let job else { return [] }
        // Many clusters only answer who leads, so the lack of a job is no sign of trouble.
        if job.kind == .none, answer.role(at: now) != .unsure, let leader = answer.leader {
            let line = "the leader is \(leader), and \(reachableVoters) (electd runs no job)"
            return [quorum.reachable == quorum.voters ? paint.good(line) : line]
        }
        let line = job.message(at: Instant(now)).printable
        return [
            job.kind == .running && !job.cannotMove
                ? paint.good(line) : job.kind == .none ? line : paint.bad(line)
        ]
    }

    private var reachableVoters: String {
        if quorum.reachable < quorum.voters {
            let verb = quorum.reachable == 1 ? "is" : "are"
            return "\(quorum.reachable) of \(quorum.voters) voters \(verb) reachable"
        }
        return quorum.voters == 1
            ? "it is the only voter" : "all \(quorum.voters) voters are reachable"
    }

    /// Without a leader, a reader would mistake the previous outage for the present one.
    private func outage(at now: UInt64) -> [String] {
        guard answer.role(at: now) != .unsure, let last = lastOutage else { return [] }
        return ["Outage   \(last.ended) (\(brief(now, minus: last.endedBoottime))): \(last.text)"]
    }

    private func standing(at now: UInt64, _ paint: Paint) -> String {
        switch answer.role(at: now) {
        case .leader: paint.good("leader")
        case .follower: "follower"
        case .unsure: paint.bad("unsure")
        }
    }

    private func leadership(at now: UInt64, _ paint: Paint) -> String {
        if answer.role(at: now) != .unsure, let leader = answer.leader {
            let left = brief(answer.validUntil, minus: now)
            return "\(paint.good(leader)), epoch \(answer.epoch), the lease has \(left) left"
        }
        if answer.epoch == 0 { return "\(paint.bad("unsure")), and no decree yet" }
        let unsure = "\(paint.bad("unsure")), epoch \(answer.epoch) at least"
        if answer.role == .unsure { return unsure }
        return "\(unsure): the lease has expired, and electd has reported nothing since"
    }

    /// A pause can be the reason why there is no leader, and another operator may have started it.
    private func pause(at now: UInt64, _ paint: Paint) -> [String] {
        guard pausedUntil > now else { return [] }
        let left = brief(pausedUntil, minus: now)
        return ["Paused   \(paint.bad("for another \(left)")): \(Status.pauseEffect)"]
    }

    private func keyChange(_ paint: Paint) -> [String] {
        guard !withoutNewKey.isEmpty else { return [] }
        let names = withoutNewKey.joined(separator: ", ")
        return [
            "Key      \(paint.bad("the new cluster key is missing on \(names)")): copy it there"
        ]
    }

    private func readiness(_ paint: Paint) -> [String] {
        unreadyReasons.map { "Ready    \(paint.bad("no")): \($0)" }
    }

    private var differences: [String] { missingUnits.map { "Differs  \($0.message)".printable } }

    private func repairs(_ paint: Paint) -> [String] {
        if !inOtherCluster.isEmpty {
            let split = ClusterFinding.split(inOtherCluster)
            return ["Repair   \(paint.bad(split.message)): \(split.remedy)"]
        }
        return downVoters.map { "Repair   \(paint.bad("\($0.name) is down")): \($0.remedy)" }
    }

    static let pauseEffect =
        "no other member becomes leader automatically; see 'electctl resume --help'"

    private func majority(_ paint: Paint) -> String {
        if quorum.voters == 0 { return paint.bad("none: no voter is known yet") }
        let count =
            "\(quorum.reachable) of \(quorum.voters) voters reachable, \(quorum.needed) needed"
        guard quorum.reachable >= quorum.needed else { return paint.bad("none: \(count)") }
        return "\(count); \(counted(spare, "host")) may fail"
    }

    private func memberTable(at now: UInt64, _ paint: Paint) -> [String] {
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

/// Scripts read the table, so its times have no fractions.
private func ageInTable(_ later: UInt64, minus earlier: UInt64) -> String {
    let age = max(.zero, Instant(later) - Instant(earlier))
    return age < .seconds(1)
        ? Span.milliseconds(age.wholeMilliseconds).timeSpan
        : Span.seconds(age.wholeSeconds).roundedText
}
