// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import Linux

/// `electctl members` lists the hosts, as a table for people or filtered for service discovery.
package struct MembersCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "List the members and the hosts that may join.",
        discussion: """
            --up, --ready and --label print one member per line, for scripts. If this host's list may be \
            old, they print it and exit with status 4.

            Example:
              electctl members --up
            """
    )

    @OptionGroup var socket: SocketOption
    @OptionGroup var timeout: QueryTimeoutOption
    @Flag(help: "Print only the members that are up.") package var up = false
    @Flag(help: "Print only the members that are up and pass their health checks.")
    package var ready = false
    @Option(
        help: ArgumentHelp(
            "Print only the members with this label, and its value.",
            valueName: "key"
        )
    )
    package var label: String?
    @Flag(help: "Print a line for each change: join, down, up, update, leave, stale, current.")
    package var watch = false
    @Flag(help: "Print the reply as JSON.") var json = false

    package init() {}

    private var isFiltered: Bool { up || ready || label != nil }

    package func validate() throws {
        if watch { try timeout.refuseForWatch() }
        if watch, isFiltered || json {
            throw ValidationError(
                "--watch cannot be combined with --up, --ready, --label or --json"
            )
        }
        if let objection = label.flatMap({ Labels.Pair(key: $0, value: "v").objection }) {
            throw ValidationError(objection)
        }
    }

    package func run() throws {
        if watch { return try watchMembers(of: socket.daemon) }
        var reply: MembersReply = try timeout.daemon(at: socket.path).read(
            { electd throws(ClientError) in try electd.members() },
            orFromFiles: MembersReply.init
        )
        let isOld = reply.membersUntil.map { $0 <= UInt64(.now()) } ?? false
        guard isFiltered else {
            let paint = TerminalColours(isOn: wantsColour())
            standardOutput(lines: json ? [reply.line] : reply.page(paint, width: terminalWidth))
            if isOld, !json, !reply.members.isEmpty { standardError("electctl: \(Self.oldList)") }
            return
        }
        reply.members = reply.members.filter { isWanted($0.member, unready: reply.unready) }
        standardOutput(lines: json ? [reply.line] : reply.members.map { line(of: $0.member) })
        if isOld { throw Failure(.unknown, Self.oldList) }
    }

    private static var oldList: String {
        "this list of members and its leader may be old; run \(command: "electctl status") to see why"
    }

    private func isWanted(_ member: Member, unready: [String]) -> Bool {
        guard HostName.isValid(member.name.utf8) else { return false }
        if up || ready, !member.up { return false }
        if ready, unready.contains(member.name) { return false }
        return label.map { member.labels[$0] != nil } ?? true
    }

    private func line(of member: Member) -> String {
        label.flatMap { member.labels[$0] }.map { "\(member.name) \($0)".printable } ?? member.name
    }
}

extension MembersReply {
    /// The part of the reply that the status has too.
    fileprivate init(_ status: Status) {
        let pause = Instant(status.pausedUntil) - .now()
        self.init(
            decree: status.answer.decree,
            members: status.members.map { MemberDetail(member: $0, roundTrip: nil, identity: "") },
            announced: [],
            pauseLeft: pause > .zero ? UInt64(pause.millisecondsUp) : nil
        )
        membersUntil = status.membersUntil
        unready = status.unready
    }

    fileprivate var line: String { String(decoding: json, as: UTF8.self) }

    func page(_ paint: TerminalColours, width: Int?) -> [String] {
        if members.isEmpty { return ["This host is not a member of a cluster yet."] }
        var rows = [
            ["  MEMBER", "ROLE", "STATE", "PRIORITY", "ROUND TRIP", "IDENTITY", "ADDRESSES"]
        ]
        for detail in members {
            let member = detail.member
            rows.append([
                "\(member.leader ? "*" : " ") \(member.name)",
                member.role.rawValue,
                (member.agreedState(unready: unready) + member.briefObservation).listed,
                String(member.priority),
                detail.roundTrip.map(milliseconds) ?? "-",
                detail.identity.isEmpty ? "-" : detail.identity,
                member.addresses.joined(separator: " "),
            ])
        }
        for host in announced {
            rows.append(["  \(host.name)", host.role.rawValue, "may join", "-", "-", "-", ""])
        }
        if members.contains(where: { !$0.member.labels.pairs.isEmpty }) {
            let labels = members.map { detail in
                detail.member.labels.pairs.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
            }
            rows = zip(rows, ["LABELS"] + labels + announced.map { _ in "" }).map { $0 + [$1] }
        }
        let lines = table(rows, isNumber: [3, 4], dispensable: [4, 5, 3], width: width)
        let pause = pauseLeft.map { left in
            let time = TimeSpan.milliseconds(left).roundedText
            return ["", "Paused for another \(time): \(Status.pauseEffect)"]
        }
        return [paint.head(lines[0])]
            + lines.dropFirst().enumerated().map { index, line in
                index >= members.count || members[index].member.condition == .answering
                    ? line : paint.bad(line)
            } + (pause ?? [])
    }
}
