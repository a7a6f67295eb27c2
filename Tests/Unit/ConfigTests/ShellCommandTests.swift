// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@Suite("recommended commands")
struct ShellCommandTests {
    private let web = Instance(name: "web")

    @Test(
        "a value is quoted only if the shell would change it",
        arguments: [
            ("url=postgres://db1:5432/a,b%20c+d", "url=postgres://db1:5432/a,b%20c+d"),
            ("a?b=1&c=2", #""a?b=1&c=2""#),
            ("Main Street", #""Main Street""#),
            (#"srv-my\x2ddata.mount"#, #""srv-my\\x2ddata.mount""#),
            (#"$a `b` "c" 'd'"#, #""\$a \`b\` \"c\" 'd'""#),
            ("a!b", #""a"\!"b""#),
            ("&&", #""&&""#),
            ("", #""""#),
        ]
    )
    func quoting(value: String, word: String) {
        let single: ShellCommand = "rm \(value) \(value).*"
        #expect(single.line(for: .default) == "rm \(word) \(word).*")
        let several: ShellCommand = "rm \(words: [value, value]) \(words: [])"
        #expect(several.line(for: .default) == "rm \(word) \(word)")
    }

    @Test(
        "a command addresses the instance, unless it selects a cluster itself",
        arguments: [
            ("electctl leave", "electctl --instance web leave"),
            ("electctl drain electd", "electctl --instance web drain electd"),
            (
                "electctl ok-to-stop && systemctl stop electd",
                "electctl --instance web ok-to-stop && systemctl stop electd@web.service"
            ),
            (
                "journalctl -u electd-check.service -u app",
                "journalctl -u electd-check@web.service -u app"
            ),
            ("systemctl edit electd-leader.target", "systemctl edit electd-leader@web.target"),
            ("electd --check-config", "electd --config /etc/electd@web/electd.conf --check-config"),
            ("electctl --all status", "electctl --all status"),
            ("usermod -aG electd app", "usermod -aG electd app"),
        ]
    )
    func instance(text: String, expected: String) {
        let command = ShellCommand(stringLiteral: text)
        #expect(command.line(for: web) == expected)
        #expect(command.line(for: .default) == text)
    }

    @Test("without systemd, a command for electd's service gives way to words")
    func withoutSystemd() {
        let container = CommandStyle(instance: web, isForService: false)
        let reload: ShellCommand = "systemctl reload electd"
        #expect(reload.instruction(in: CommandStyle()) == "run 'systemctl reload electd'")
        #expect(reload.instruction(in: container) == "send SIGHUP to electd")
        let log: ShellCommand = "journalctl -u electd"
        #expect(log.mention(in: container) == "the log of electd")
        let other: ShellCommand = "electctl status"
        #expect(other.instruction(in: container) == "run 'electctl --instance web status'")
    }
}
