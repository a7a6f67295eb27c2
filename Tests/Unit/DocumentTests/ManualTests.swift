// SPDX-License-Identifier: Apache-2.0

@testable import Config
import Control
@testable import Daemon
import ElectTypes
import Glibc
import Testing

@Suite("the manual pages of the programs")
struct ManualTests {
    @Test("each exit status is explained")
    func exitStatuses() throws {
        let terms = try ["man/electctl.1.adoc", "man/electd.8.adoc"].flatMap {
            try Page($0).section("== EXIT STATUS").terms
        }
        expectSame(
            page: Set(terms.compactMap { Int32($0) }),
            code: ExitCode.allCases.map(\.rawValue)
        )
    }

    @Test("each signal that the daemon handles is explained")
    func signals() throws {
        let numbers = ["SIGTERM": SIGTERM, "SIGINT": SIGINT, "SIGUSR1": SIGUSR1, "SIGHUP": SIGHUP]
        let terms = try Page("man/electd.8.adoc").section("== SIGNALS").terms
        expectSame(page: Set(terms.map { numbers[$0] }), code: Server.signalNumbers.map { $0 })
    }

    @Test("each key of the configuration is explained in its section")
    func configurationKeys() throws {
        let options = try Page("man/electd.conf.5.adoc").section("== OPTIONS")
        let keys = try options.lines.filter { $0.hasPrefix("=== [") }.flatMap { heading in
            try options.section(heading).terms.filter { $0.contains("=") }.map { term in
                "\(heading.filter(\.isLetter)).\(term.prefix { $0 != "=" })"
            }
        }
        expectSame(page: Set(keys), code: ConfigurationKey.allCases.map(\.rawValue))
    }

    @Test("each key that 'electctl settings' prints is explained")
    func settings() throws {
        let terms = try Page("man/electctl.1.adoc").terms
        for setting in Setting.allCases {
            #expect(terms.contains { $0.hasPrefix("\(setting.name)=") }, "\(setting.name)")
        }
    }

    @Test("the entry of a key states its default")
    func defaults() throws {
        let options = try Page("man/electd.conf.5.adoc").section("== OPTIONS")
        let configuration = Configuration(of: .default)
        let defaults: KeyValuePairs = [
            "Key=": "`\(Instance.default.keyFile)`",
            "State=": "`\(Instance.default.stateDirectory)`",
            "Runtime=": "`\(Instance.default.runtimeDirectory)`",
            "Listen=": "`\(configuration.listen.map(\.description).joined(separator: " "))`",
            "Priority=": "Default: \(configuration.priority).",
            "Lease=": "`\(configuration.lease.timeSpan)`",
            "Heartbeat=": "`\(configuration.heartbeat.timeSpan)`",
            "MoveAfter=": "`\(configuration.moveAfter.timeSpan)`",
            "RestartGrace=": "`\(configuration.restartGrace.timeSpan)`",
        ]
        for (key, value) in defaults {
            #expect(try options.entry(key).contains(value))
        }
    }
}
