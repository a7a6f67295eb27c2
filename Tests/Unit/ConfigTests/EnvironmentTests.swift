// SPDX-License-Identifier: Apache-2.0

import Control
import Testing

@testable import Config

@Suite("configuration from the environment")
struct EnvironmentTests {
    private let directory = TemporaryDirectory()

    private func read(_ variables: String...) throws(ConfigurationError) -> Configuration {
        try Configuration(
            readingFrom: directory.write(
                "electd.conf",
                "[Cluster]\nName=c\nJoin=a\n[Node]\nRole=witness"
            ),
            hostName: "h",
            variables: variables.map { Array("ELECTD_CONF_\($0)".utf8) }
        )
    }

    @Test("variables are the last drop-in: they replace a value, add to a list, or reset a key")
    func lastDropIn() throws {
        let read = try read(
            "CLUSTER_NAME='d'\r",
            "CLUSTER_JOIN=b, c",
            "NODE_ROLE=",
            "NODE_LABEL=a=1\nb=2\n"
        )
        #expect(read.clusterName == "d")
        #expect(read.join.map(\.host) == ["a", "b", "c"])
        #expect(read.role == .voter)
        #expect(read.labels == [.init(key: "a", value: "1"), .init(key: "b", value: "2")])
    }

    @Test("every mistake is reported with its variable")
    func mistakes() {
        let error = #expect(throws: ConfigurationError.self) {
            try read("PATHS_STAT=/a", "NODE_ROLE=boss")
        }
        #expect(
            error?.description == """
                ELECTD_CONF_PATHS_STAT: unknown variable; write ELECTD_CONF_PATHS_STATE or \
                ELECTD_CONF_PATHS_RUNTIME
                ELECTD_CONF_NODE_ROLE: Role= 'boss' is not a role: write voter, observer or witness
                """
        )
    }

    @Test("a file that an option names must still exist")
    func namedFile() {
        #expect(throws: ConfigurationError.self) {
            try Configuration(
                readingFrom: "\(directory.path)/none",
                hostName: "h",
                variables: [Array("ELECTD_CONF_CLUSTER_NAME=c".utf8)]
            )
        }
    }
}
