// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import LongTests
import Testing

extension ProcessTests {
    /// Runs each command of `Tests/Loopback/Refusals`: first those for a running electd, then those on files.
    @Suite("refused commands", .serialized)
    struct RefusedCommands {
        /// Brings the cluster into the state that the table describes.
        private func prepare(_ place: String, _ cluster: Cluster) throws {
            let leader = try cluster["db1"]
            func done(_ command: String) throws {
                let ended = try leader.run(
                    "electctl",
                    command.split(separator: " ").map(String.init)
                )
                #expect(ended.status == 0, "\(command): \(ended.text)")
            }
            switch place {
            case "": break
            case "db2 is drained": try done("drain db2")
            case "db2 has priority 0":
                try done("undrain db2")
                try done("set db2 priority=0")
            case "db3 has priority 0 as well": try done("set db3 priority=0 --force --yes")
            case "db3 is an observer": try done("set db3 role=observer --force --yes")
            case "64 hosts are announced":
                try done("set db3 role=voter")
                try done("set db2 priority=100")
                try done("set db3 priority=100")
                var electd = try Electd(socket: leader.socket)
                for number in 101...164 {
                    _ = try electd.make(.addMember(name: "db\(number)", role: .voter))
                }
            case "db3 answers late": try slowDown(cluster["db3"], by: leader)
            case "db3 is stopped":
                cluster.hosts[2].program?.send(SIGCONT)
                try cluster["db3"].crash()
                // Wait until the leader counts the host as unreachable.
                try leader.wait("silence") { !($0.members.last?.reachable ?? true) }
            case "db2 is stopped as well":
                try cluster["db2"].crash()
                try leader.wait("silence") { $0.answer.role == .unsure && $0.quorum.reachable == 1 }
            case "db1 is alone":
                for host in [try cluster["db2"], try cluster["db3"]] { try host.start() }
                try lead(cluster)
                try done("remove db3 --force --yes")
                try done("remove db2 --force --yes")
            default: Issue.record("unknown state in the table: \(place)")
            }
        }

        /// Stops a host repeatedly for less than a lease, until the leader measures long round
        /// trips. The host stays stopped, so that this measurement does not change.
        private func slowDown(_ host: Host, by leader: Host) throws {
            func roundTrip() throws -> UInt64 {
                var electd = try Electd(socket: leader.socket)
                return try electd.members().members.last?.roundTrip ?? 0
            }
            for _ in 0..<100 where try roundTrip() < 50_000_000 {
                host.program?.send(SIGCONT)
                usleep(20_000)
                host.program?.send(SIGSTOP)
                usleep(250_000)
            }
            try #require(try roundTrip() >= 50_000_000)
        }

        /// Waits until all agree that db1 leads.
        private func lead(_ cluster: Cluster) throws {
            guard try cluster.agreed().leader != "db1" else { return }
            let words = ["transfer", "--wait", "--to", "db1"]
            let ended = try cluster["db1"].run("electctl", words)
            #expect(ended.status == 0, "\(ended.text)")
        }

        /// The members and announcements in the newest decree, without `up`, which the cluster
        /// changes by itself.
        private func members(_ host: Host) throws -> [String] {
            var electd = try Electd(socket: host.socket)
            let reply = try electd.members()
            return reply.announced.map { "\($0)" }
                + reply.members.map { detail in
                    let member = detail.member
                    return """
                        \(member.name) \(detail.identity) \(member.role) \(member.priority) \
                        \(member.drained) \(member.addresses) \(member.labels)
                        """
                }
        }

        /// The decrees that operators have asked for. Only these can change settings.
        private func done(_ host: Host) throws -> [UInt64] {
            var electd = try Electd(socket: host.socket)
            return try electd.history().filter { !$0.askedBy.isEmpty }.map(\.decree)
        }

        /// The message with each number replaced by 0.
        private func withoutFigures(_ text: String) -> String {
            String(text.map { $0.isNumber ? "0" : $0 }).replacing(/0+/, with: "0")
        }

        @Test(
            "each command is refused with the status and text of the table, and changes nothing",
            .slow
        )
        func page_slow() throws {
            let cluster = try Cluster(["db1", "db2", "db3"], lease: .expiring)
            _ = try cluster.startAll()
            try lead(cluster)
            let db1 = try cluster["db1"]
            var place = ""
            for row in try RefusalRow.table("cluster") {
                if row.place != place {
                    place = row.place
                    try prepare(place, cluster)
                }
                let before = (try members(db1), try done(db1))
                let ended = try db1.run("electctl", row.words)
                #expect(ended.status == row.status, "\(row.command)")
                let expected = "electctl: \(row.sentence)\n"
                if row.place == "db3 answers late" {
                    #expect(withoutFigures(ended.text) == withoutFigures(expected))
                } else {
                    #expect(ended.text == expected, "\(row.command)")
                }
                #expect(try members(db1) == before.0, "\(row.command)")
                #expect(try done(db1) == before.1, "\(row.command)")
            }
        }

        /// Brings the files of a host into the state that the table describes.
        private func prepare(_ place: String, _ host: Host) throws {
            func begin(_ arguments: String...) throws {
                if FileManager.default.fileExists(atPath: host.state) {
                    try FileManager.default.removeItem(atPath: host.state)
                }
                guard !arguments.isEmpty else { return }
                let words = ["init", "--config", host.configuration] + arguments
                #expect(try host.run("electctl", words).status == 0)
            }
            switch place {
            case "electd was started without init, and runs":
                #expect(try host.run("electctl", ["key", "generate", host.key]).status == 0)
                try host.start()
            case "electd was started without init, and is stopped": try host.crash()
            case "the host was prepared with another list":
                try begin("--member", "db1=10.0.0.1", "--member", "db2=10.0.0.2")
            case "electd runs":
                try begin("--member", "db1=\(host.listen)")
                try host.start()
                _ = try host.waitForLeader()
            case "electd is stopped, and db1 was the only voter": try host.crash()
            case "one file was lost":
                try FileManager.default.removeItem(atPath: "\(host.state)/identity")
            case "the host was removed":
                // The row of the table has the text of the tombstone.
                let row = try #require(RefusalRow.table("files").first { $0.place == place })
                let text = try #require(row.sentence.split(separator: ": it no longer").first)
                try Data("\(text)\n".utf8).write(to: URL(filePath: "\(host.state)/tombstone"))
            case "the state directory is empty":
                try begin()
                try FileManager.default.createDirectory(
                    atPath: host.state,
                    withIntermediateDirectories: false
                )
            default: Issue.record("unknown state in the table: \(place)")
            }
        }

        /// The names and contents of the files in a state directory.
        private func files(_ path: String, _ names: [String]?) throws -> [String: Data] {
            var files: [String: Data] = [:]
            for name in try names ?? FileManager.default.contentsOfDirectory(atPath: path) {
                files[name] = try Data(contentsOf: URL(filePath: "\(path)/\(name)"))
            }
            return files
        }

        @Test(
            "commands on the files of a host are refused too, and the files stay unchanged"
        )
        func filesHere() throws {
            let cluster = try Cluster(["db1"])
            let host = try cluster["db1"]
            try host.writeConfiguration(more: "[Cluster]\nJoin=\(host.listen)")
            var place = ""
            var cluster9f3c = ""
            for row in try RefusalRow.table("files") {
                if row.place != place {
                    place = row.place
                    try prepare(place, host)
                }
                if place == "electd runs" { cluster9f3c = try host.status().clusterID }
                // A running electd may write its record at any time.
                let kept = place.hasSuffix("runs") ? ["identity"] : nil
                let before = try files(host.state, kept)
                let isKey = row.words.first == "key"
                let files = isKey ? [host.key] : ["--config", host.configuration]
                let ended = try host.run("electctl", row.words + files)
                #expect(ended.status == row.status, "\(row.command): \(ended.text)")
                var text = ended.text.replacing(host.state, with: "/var/lib/electd")
                    .replacing(host.key, with: "/etc/electd/cluster.key")
                    .replacing(/process \d+ uses/, with: "process 712 uses")
                    .replacing(host.listen, with: "10.0.0.7:7377")
                if !cluster9f3c.isEmpty { text = text.replacing(cluster9f3c, with: "9f3c...") }
                #expect(text == "electctl: \(row.sentence)\n", "\(row.command)")
                #expect(try self.files(host.state, kept) == before, "\(row.command)")
            }
        }
    }
}

/// A row of a table of refused commands.
struct RefusalRow {
    /// The state of the cluster or the files: `db2 is drained`.
    var place: String
    /// The exit code of electctl.
    var status: Int32
    var command: String
    var sentence: String

    /// The arguments of `electctl`.
    var words: [String] { command.split(separator: " ").map(String.init) }

    /// The rows of a table, in their order.
    static func table(_ name: String) throws -> [RefusalRow] {
        let path = "\(#filePath)/../../Refusals/\(name).txt"
        let data = try Data(contentsOf: URL(filePath: path).standardized)
        let lines = String(decoding: data, as: UTF8.self).split(separator: "\n").map(String.init)
        var rows: [RefusalRow] = []
        var place = ""
        var status = Int32(5)
        for line in lines where !line.hasPrefix("#") {
            if line.hasPrefix("If ") {
                let words = String(line.dropFirst("If ".count).dropLast())
                let parts = words.split(separator: " (exit status ")
                place = String(parts[0])
                status = parts.count > 1 ? try #require(Int32(parts[1].dropLast())) : 5
            } else if line.hasPrefix("$ ") {
                let command = String(line.dropFirst(2))
                rows.append(
                    RefusalRow(place: place, status: status, command: command, sentence: "")
                )
            } else {
                let index = rows.count - 1
                rows[index].sentence += rows[index].sentence.isEmpty ? line : " " + line
            }
        }
        try #require(!rows.isEmpty)
        return rows
    }
}
