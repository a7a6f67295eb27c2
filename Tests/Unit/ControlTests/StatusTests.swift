// SPDX-License-Identifier: Apache-2.0

@testable import Control
import ForkIsolation
import Foundation
import Glibc
import Testing

@Suite("Texts with changing times")
struct MovingTextTests {
    private func later(by nanoseconds: UInt64) -> Status {
        var status = Samples.status
        status.answer.validUntil += nanoseconds
        for index in status.members.indices {
            if let heard = status.members[index].lastHeard {
                status.members[index].lastHeard = heard + nanoseconds + UInt64(index)
            }
        }
        return status
    }

    @Test("an updated text equals a new text of the same status")
    func moves() {
        let before = Samples.status
        let after = later(by: 250_000_000)
        #expect(before.moments.count > 1)
        #expect(before.differsOnlyInMoments(from: after))
        var json = before.movingJSON
        var environment = before.movingEnvironment
        #expect(json.bytes == before.json + [0x0A])
        let haveMoved =
            [json.move(to: after.moments), environment.move(to: [after.answer.validUntil])]
        #expect(haveMoved == [true, true])
        #expect(json.bytes == after.json + [0x0A])
        #expect(environment.bytes == after.environment)
        #expect(json.bytes != before.movingJSON.bytes)
    }

    @Test("a time with another number of digits needs a new text", arguments: [0, 7, UInt64.max])
    func lengths(moment: UInt64) {
        var text = Samples.status.movingEnvironment
        let fits = text.move(to: [moment])
        #expect(!fits)
        var other = Samples.status.movingEnvironment
        let isEnough = other.move(to: [])
        #expect(!isEnough)
        #expect(other == Samples.status.movingEnvironment)
    }

    @Test("a status that differs in more than its times needs a new text")
    func differences() throws {
        let status = Samples.status
        var others = [Status](repeating: later(by: 1), count: 4)
        others[0].sequence += 1
        others[1].members[0].reachable.toggle()
        let heard = try #require(status.members.firstIndex { $0.lastHeard != nil })
        others[2].members[heard].lastHeard = nil
        others[3].members.removeLast()
        for other in others {
            #expect(!status.differsOnlyInMoments(from: other))
            #expect(!other.differsOnlyInMoments(from: status))
        }
    }
}

@Suite("status.env", .startsProcesses)
struct StatusEnvironmentTests {
    @Test("a variable that two labels would share is left out", arguments: ["db_port", "DB.Port"])
    func ambiguousLabels(rival: String) {
        var status = Samples.status
        status.answer.leaderLabels = Labels(
            ["db-port", "web-port", rival].map { Labels.Pair(key: $0, value: "1") }
        )
        let lines = String(decoding: status.environment, as: UTF8.self).split(separator: "\n")
        #expect(lines.filter { $0.contains("_LABEL_") } == ["ELECTD_LEADER_LABEL_WEB_PORT=1"])
    }

    @Test("every key is present, with quotes where they are needed")
    func golden() {
        #expect(
            String(decoding: Samples.status.environment, as: UTF8.self) == #"""
                ELECTD_SCHEMA=1
                ELECTD_VERSION=0.1.0
                ELECTD_CLUSTER=prod-db
                ELECTD_CLUSTER_ID=00112233445566778899aabbccddeeff
                ELECTD_SELF=db1
                ELECTD_ROLE=follower
                ELECTD_LEADER=db2
                ELECTD_LEADER_ADDRESS=10.0.0.2:7377
                ELECTD_LEADER_LABEL_URL="postgres://10.0.0.2:5432/db?a=\$b"
                ELECTD_LEADER_LABEL_ZONE="north \"west\""
                ELECTD_EPOCH=418
                ELECTD_DECREE=421
                ELECTD_SEQ=12
                ELECTD_SINCE=2026-11-21T01:20:01Z
                ELECTD_SINCE_BOOTTIME_NS=7770000000000000
                ELECTD_BOOT_ID=6f1c1d6e-0b1f-4f0e-9d0e-2f6f3c1d7a55
                ELECTD_VALID_UNTIL_BOOTTIME_NS=7776000500000000
                ELECTD_QUORUM_NEEDED=2
                ELECTD_QUORUM_REACHABLE=2
                ELECTD_QUORUM_VOTERS=3
                ELECTD_MEMBERS="db1 db2 db3"
                ELECTD_MEMBERS_UP="db1 db2"
                ELECTD_PAUSED_UNTIL_BOOTTIME_NS=7776060000000000
                ELECTD_CAUSE=expired
                ELECTD_TEXT="db2 leads?since \`db3\` was lost: \\ ? ü"

                """#
        )
    }

    @Test("an unsure host writes an empty leader")
    func unsure() {
        var status = Samples.status
        status.answer = Samples.unsure
        let text = String(decoding: status.environment, as: UTF8.self)
        #expect(text.contains("\nELECTD_ROLE=unsure\nELECTD_LEADER=\nELECTD_LEADER_ADDRESS=\n"))
        #expect(!text.contains("LABEL"))
    }

    /// People have copied this script from electd-status(5). After SIGKILL, a reboot or with a full
    /// /run, the file is old and still says "leader".
    @Test("the script of earlier manuals rejects files that are old or from another boot")
    func copiedScript() throws {
        let source = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../Harness/Programs/reader.sh")
        let example = try String(contentsOf: source, encoding: .utf8)
        let file = FileManager.default.temporaryDirectory.path + "/electd-\(UUID().uuidString).env"
        defer { try? FileManager.default.removeItem(atPath: file) }
        let script = example.replacing("\"$1/status.env\"", with: file)
        #expect(script.contains("if=\(file) "), "\(script)")
        let boot = try shell("cat /proc/sys/kernel/random/boot_id").filter { $0 != "\n" }
        let now = try #require(
            UInt64(try shell("awk '{ printf \"%.0f\", $1 * 1e9 }' /proc/uptime"))
        )

        func verdict(_ role: Role, boot: String, until: UInt64, on system: String = "xfs") throws
            -> String
        {
            var status = Samples.status
            status.answer = LeaderReply(
                role: role,
                leader: role == .unsure ? nil : "db1",
                epoch: 418,
                decree: 421,
                bootID: boot,
                validUntil: until
            )
            try Data(status.environment).write(to: URL(filePath: file))
            return try shell("stat() { echo \(system); }; (\(script)\n); echo $?")
        }
        let hour: UInt64 = 3_600_000_000_000
        #expect(try verdict(.leader, boot: boot, until: now + hour) == "0\n")
        #expect(try verdict(.leader, boot: boot, until: now) == "1\n", "the lease was not renewed")
        #expect(try verdict(.leader, boot: Samples.bootID, until: now + hour) == "1\n")
        #expect(try verdict(.leader, boot: Samples.bootID, until: now + hour, on: "tmpfs") == "0\n")
        #expect(try verdict(.follower, boot: boot, until: now + hour) == "1\n")
        #expect(try verdict(.unsure, boot: boot, until: 0) == "1\n")
    }

    @Test("a shell reads every printable character unchanged")
    func readByAShell() throws {
        let signs = String(decoding: Array(UInt8(0x20)..<0x7F), as: UTF8.self)
        var status = Samples.status
        status.text = signs + " ü $(exit 3) `exit 4` \\\\$HOME!"
        let file = FileManager.default.temporaryDirectory.path + "/electd-\(UUID().uuidString).env"
        defer { try? FileManager.default.removeItem(atPath: file) }
        try Data(status.environment).write(to: URL(filePath: file))
        let printed = try shell(". '\(file)' && printf %s \"$ELECTD_TEXT\"")
        #expect(printed == status.text)
    }
}

/// Runs a script that must exit with 0, and returns its output.
func shell(_ script: String) throws -> String {
    let stream = try unsafe #require(unsafe popen(script, "r"))
    var bytes: [UInt8] = []
    while case let byte = unsafe fgetc(stream), byte != EOF { bytes.append(UInt8(byte)) }
    #expect(unsafe pclose(stream) == 0)
    return String(decoding: bytes, as: UTF8.self)
}

@Suite("Counts of a status")
struct StatusCountTests {
    @Test("an impossible size of the quorum is an error", arguments: [Int.min, -1, Int.max])
    func impossibleQuorum(needed: Int) throws {
        var status = Samples.status
        #expect(try JSONDecoder().decode(Status.self, from: Data(status.json)) == status)
        status.quorum.needed = needed
        #expect(throws: DecodingError.self) {
            try JSONDecoder().decode(Status.self, from: Data(status.json))
        }
    }
}
