// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes
import Foundation
import Testing

@Suite("named instances")
struct InstanceTests {
    @Test(
        "a name cannot lead into the directory of another instance",
        arguments: ["", "web-switch", "../electd", "a b", "a@b"]
    )
    func invalidName(name: String) { #expect(Instance(name) == nil) }

    @Test("the file of an instance has that instance's paths, and needs a port")
    func configuration() throws {
        let root = "/tmp/electd-instance.\(UUID())"
        let file = "\(root)/electd@web/electd.conf"
        try FileManager.default.createDirectory(
            atPath: "\(root)/electd@web",
            withIntermediateDirectories: true
        )
        defer { try? FileManager.default.removeItem(atPath: root) }
        func read(_ text: String) throws -> Configuration {
            try Data("[Cluster]\nName=web\n\(text)".utf8).write(to: URL(filePath: file))
            return try Configuration(readingFrom: file, hostName: "h1")
        }
        let found = try read("[Node]\nListen=0.0.0.0:7379\n[Paths]\nState=\n")
        #expect(found.stateDirectory == "/var/lib/electd@web")
        #expect(found.clusterKeyPath == "/etc/electd@web/cluster.key")
        #expect(found.socket == "/run/electd@web/electd.sock")
        let error = #expect(throws: ConfigurationError.self) { try read("") }
        #expect(error?.description.contains("its own UDP port") == true)
    }
}
