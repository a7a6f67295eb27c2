// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import Linux

/// `electctl watch` streams the daemon's events, and reconnects after its restart.
package struct WatchCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Print what happens, one line for each event.",
        discussion: """
            The first line is the current state. In a pipe, each line has a number and a kind, and \
            "gap" means that events may have been missed. With --json each line is an object.
            """
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Print one JSON object per line, each with the whole status.") var json = false
    @Option(
        name: [.customShort("n", allowingJoined: true), .long],
        help: ArgumentHelp("Exit after this many lines.", valueName: "lines")
    )
    var count: Int?

    package init() {}

    package func validate() throws {
        if let count, count < 1 { throw ValidationError("--count must be at least 1") }
    }

    package func run() throws {
        do throws(ClientError) {
            var watch = try Watch(socket: socket.path)
            var lines = 0
            var lastSentence = ""
            var isHung = false
            while lines < count ?? .max {
                // Check every second whether the reader has exited, because there may be nothing to
                // write for days.
                endIfOutputIsClosed()
                guard let notice = try watch.next(timeout: .seconds(1)) else {
                    endIfOutputIsClosed()
                    checkDaemon(&isHung)
                    continue
                }
                if json {
                    standardOutput(notice.json)
                } else if isOutputTerminal {
                    // Each failed attempt to reconnect is another gap, which need not be repeated.
                    guard let text = notice.sentence(history: socket.daemon.recentHistory),
                        text != lastSentence
                    else { continue }
                    lastSentence = text
                    notice.print("\(timestamp(unixSeconds: WallClock.seconds))  \(text.printable)")
                } else {
                    notice.print(notice.line)
                }
                lines += 1
            }
        } catch {
            throw Failure(error)
        }
    }

    /// A daemon that hangs sends no events, just like that of an idle cluster. Only a call can tell.
    private func checkDaemon(_ isHung: inout Bool) {
        do throws(ClientError) {
            _ = try socket.daemon.within(progressDelay).read { electd throws(ClientError) in
                try electd.leader()
            }
            if isHung { notice("electd answers again") }
            isHung = false
        } catch {
            guard case .silent = error, !isHung else { return }
            notice("no events can arrive, because \(error)")
            isHung = true
        }
    }
}

extension Notice {
    /// A decree may quote a label, which must not be rewritten like advice.
    fileprivate func print(_ line: String) {
        guard case .event(let reply) = self, reply.kind == "decided" else {
            return standardOutput(line)
        }
        standardOutput(line)
    }

    var line: String {
        switch self {
        case .snapshot(let status): "\(status.sequence) snapshot: \(status.summary)"
        case .event(let reply): "\(reply.sequence) \(reply.kind): \(reply.detail)"
        case .gap(let reason): "- gap: \(reason)"
        }
    }

    /// The notice for people; nil for a step whose result has an event of its own.
    func sentence(history: @autoclosure () -> [HistoryEntry]) -> String? {
        switch self {
        case .snapshot(let status): return status.summary
        case .gap(let reason): return "events may have been missed: \(reason)"
        case .event(let reply):
            let answer = reply.status.answer
            return switch reply.kind {
            case "canvassing", "standing", "withdrawn", "answered": nil
            case "decided":
                history().first { $0.decree == answer.decree }?.message
                    ?? "decree \(answer.decree) is in force"
            case "leads": "this host leads under epoch \(answer.epoch)"
            case "follows":
                "this host follows \(answer.leader ?? "the leader") under epoch \(answer.epoch)"
            case "ceased": "this host \(reply.text)"
            case "unsure": "this host hears no leader"
            case "stopped": "electd has stopped on this host"
            default: reply.text
            }
        }
    }
}

extension WatchReply {
    fileprivate var detail: Substring {
        let text = text.printable[...]
        guard text.hasPrefix(kind) else { return text }
        let rest = text.dropFirst(kind.count)
        guard let first = rest.first, first == " " || first == ":" else { return text }
        return rest.drop { $0 == " " || $0 == ":" }
    }
}

/// Milliseconds with three decimals, so that a column of them can be compared.
func milliseconds(_ nanoseconds: UInt64) -> String {
    let rounded = TimeSpan(nanoseconds: Int64(clamping: (nanoseconds + 500) / 1000 * 1000))
    return "\(rounded.decimal(in: .milliseconds(1), minimumPlaces: 3)) ms"
}

/// `electctl history` lists past changes, for example to explain a failover afterwards.
package struct HistoryCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Show what has changed in the cluster, and why.",
        discussion:
            "Each line is one decree, a numbered revision of the cluster state. The oldest is "
            + "first, and electd keeps at least the last 1,024."
    )

    @OptionGroup var socket: SocketOption
    @Option(
        name: [.customShort("n", allowingJoined: true), .long],
        help: ArgumentHelp("Print at most this many of the latest decrees.", valueName: "decrees")
    )
    var count: Int?
    @Flag(help: "Print one JSON object per line.") var json = false

    package init() {}

    package func validate() throws {
        if let count, count < 1 { throw ValidationError("--count must be at least 1") }
    }

    package func run() throws {
        let entries = try socket.daemon.read { electd throws(ClientError) in
            try electd.history(limit: count)
        }
        if json {
            standardOutput(lines: entries.map { String(decoding: $0.json, as: UTF8.self) })
        } else {
            standardOutput(lines: page(of: entries, TerminalColours(isOn: wantsColour())))
        }
    }
}

func page(of entries: [HistoryEntry], _ paint: TerminalColours) -> [String] {
    var rows = [["TIME", "DECREE", "EPOCH", "LEADER", "CAUSE", "ASKED BY", "CHANGE"]]
    for entry in entries {
        rows.append([
            entry.time, String(entry.decree), String(entry.epoch), entry.leader, entry.cause,
            entry.askedBy.isEmpty ? "-" : entry.askedBy, entry.changeWithReason,
        ])
    }
    return paint.headedTable(rows, isNumber: [1, 2])
}

/// `electctl timing` shows the measured delays, which help to choose a lease.
package struct TimingCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "timing",
        abstract: "Show how long a failover can take, and how much margin the lease leaves.",
        discussion: """
            Run it on the leader, because only the leader measures round trips. The times follow from \
            the longest delays of the last hour, and --json shows their formulas.
            """
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Print the reply as JSON.") var json = false

    package init() {}

    package func run() throws {
        let reply = try socket.daemon.read { electd throws(ClientError) in try electd.timing() }
        if json { return standardOutput(reply.json) }
        standardOutput(lines: reply.page(TerminalColours(isOn: wantsColour())))
    }
}

extension TimingReply {
    private static let meanings: [String: String] = [
        "round_trip": "to another voter and back",
        "sync": "a write to this host's disk",
        "lateness": "electd's wait for a processor",
        "failover": "time without a leader after the leader has failed",
        "restart": "the same after all voters have restarted",
        "healing": "the same after a network outage has ended",
        "transfer": "the same in a planned hand-over",
    ]

    func page(_ paint: TerminalColours) -> [String] {
        var seen = [["MEASURED", "COUNT", "TYPICAL", "WORST", "MEANING"]]
        for one in measured {
            seen.append([
                one.name, String(one.count), one.typical.map(milliseconds) ?? "-",
                one.worst.map(milliseconds) ?? "-", Self.meanings[one.name] ?? "",
            ])
        }
        var sums = [["AT WORST", "TIME", "MEANING"]]
        for bound in bounds {
            sums.append([bound.name, milliseconds(bound.time), Self.meanings[bound.name] ?? ""])
        }
        var lines = ["Settings  lease \(lease) ms, heartbeat \(heartbeat) ms"]
        lines += [""] + paint.headedTable(seen, isNumber: [1, 2, 3])
        lines += [""] + paint.headedTable(sums, isNumber: [1])
        guard let job else { return lines }
        let rows = [
            ["THE JOB", "TIME", "MEANING"],
            [
                "tolerance", milliseconds(job.silence),
                "the longest network outage that the job survives",
            ],
            [
                "stop", milliseconds(job.timeToStop),
                "time from SIGTERM to SIGKILL if an outage lasts longer",
            ],
            [
                "delay", job.delay.map(milliseconds) ?? "-",
                "worst delay of a lease renewal in the last day",
            ],
        ]
        return lines + [""] + paint.headedTable(rows, isNumber: [1])
    }
}

/// `electctl metrics` prints the Prometheus metrics, for hosts without electd-http.
package struct MetricsCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "metrics",
        abstract: "Print the metrics of electd in the format of Prometheus.",
        discussion: """
            electd opens no port for them. A timer can write the output to the textfile directory of \
            node_exporter; the package electd-http serves it over HTTP.
            """
    )

    @OptionGroup var socket: SocketOption

    package init() {}

    package func run() throws {
        let text = try socket.daemon.read { electd throws(ClientError) in try electd.metrics() }
        standardOutput(Array(text.utf8.dropLast()))
    }
}
