// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import Testing

@testable import Config

/// Real files: drop-ins, modes, credentials.
@Suite("configuration files and the cluster key")
struct FileTests {
    private let directory = TemporaryDirectory()

    private func message(_ body: () throws(ConfigurationError) -> Void) -> String {
        do {
            try body()
            Issue.record("nothing was refused")
            return ""
        } catch {
            return error.description.replacing(directory.path, with: "…")
        }
    }

    @Test("drop-ins are read after the main file, in the order of their names")
    func dropIns() throws {
        let main = directory.write("electd.conf", "[Cluster]\nName=c\n[Node]\nPriority=1\n")
        directory.make("electd.conf.d")
        directory.write("electd.conf.d/20-b.conf", "[Node]\nPriority=3\n")
        directory.write("electd.conf.d/10-a.conf", "[Node]\nPriority=2\nRole=witness\n")
        directory.write("electd.conf.d/30-c.conf.bak", "nonsense")
        directory.write("electd.conf.d/.40-d.conf", "nonsense")
        let configuration = try Configuration(readingFrom: main, hostName: "h")
        #expect(configuration.priority == 3 && configuration.role == .witness)
        let place = try #require(configuration.places[.priority])
        #expect(place.description == "\(main).d/20-b.conf:2")
    }

    @Test("problems of all files are reported")
    func problems() {
        let main = directory.write("electd.conf", "[Cluster]\nName=c\nOops=1\n")
        directory.make("electd.conf.d")
        directory.write("electd.conf.d/a.conf", "[Node]\nRole=boss\n")
        let text = message { () throws(ConfigurationError) in
            _ = try Configuration(readingFrom: main, hostName: "h")
        }
        #expect(
            text == """
                …/electd.conf:3: unknown key Oops= in [Cluster]; its keys are Name, Key and Join
                …/electd.conf.d/a.conf:2: Role= 'boss' is not a role: write voter, observer or witness
                """
        )
    }

    @Test("a missing file is reported")
    func missing() {
        let text = message { () throws(ConfigurationError) in
            _ = try Configuration(readingFrom: directory.path + "/no.conf", hostName: "h")
        }
        #expect(text == "…/no.conf: cannot read this file: No such file or directory")
    }

    private let letters = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="

    @Test("the credential has priority over the key file")
    func key() throws {
        let path = directory.write("cluster.key", letters + "\n", mode: 0o600)
        let key = try ClusterKey(path: path, credentialsDirectory: nil)
        #expect(key.bytes == Array(0..<32))
        #expect(key.base64Text == letters)
        #expect("\(key)" == "ClusterKey", "a key must not appear in a log")
        directory.make("empty")
        let beside = directory.path + "/empty"
        #expect(try ClusterKey(path: path, credentialsDirectory: beside) == key)
        let passed = try ClusterKey(path: "/nonexistent", credentialsDirectory: directory.path)
        #expect(passed == key)
        // As Windows saves it, and as a container mounts a secret.
        directory.make("secrets")
        directory.write("secrets/cluster.key", "\u{FEFF}\(letters)\r\n", mode: 0o440)
        let secrets = directory.path + "/secrets"
        #expect(try ClusterKey(path: "/nonexistent", credentialsDirectory: secrets) == key)
        // As 'electctl key rotate' writes it.
        let old = String(repeating: "A", count: 43) + "="
        let both = directory.write("both", "\(letters)\n\(old)\n", mode: 0o600)
        #expect(try ClusterKey(path: both, credentialsDirectory: nil) == key)
        let all = try ClusterKey.all(path: both, credentialsDirectory: nil)
        #expect(all.map(\.base64Text) == [letters, old])
    }

    @Test(
        "an invalid key is refused with advice",
        arguments: [
            (
                "AAEC", UInt32(0o600),
                "is not a cluster key, because it has 3 bytes instead of 32: copy the key file from another host"
            ),
            (
                "not a key", UInt32(0o600),
                "is not a cluster key: it must be one line of base64, as 'electctl key generate' writes it"
            ),
            (
                "", UInt32(0o600),
                "is not a cluster key, because it has 0 bytes instead of 32: copy the key file from another host"
            ),
            (
                String(repeating: "A", count: 5000), UInt32(0o600),
                "is not a cluster key, because the file is too long: copy the key file from another host"
            ),
            (
                "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", UInt32(0o644),
                "other users can read this cluster key, because its mode is 0644: run 'chmod 600 …/k', and 'electctl key rotate' if the key may be known; if a container or a service manager sets this mode, name the file cluster.key and set CREDENTIALS_DIRECTORY to its directory"
            ),
        ]
    )
    func badKey(text: String, mode: UInt32, problem: String) {
        let path = directory.write("k", text, mode: mode)
        let said = message { () throws(ConfigurationError) in
            _ = try ClusterKey(path: path, credentialsDirectory: nil)
        }
        #expect(said == "…/k: \(problem)")
    }

    @Test("a missing key and a directory are refused with advice")
    func noKey() {
        let missing = message { () throws(ConfigurationError) in
            _ = try ClusterKey(path: directory.path + "/k", credentialsDirectory: nil)
        }
        #expect(
            missing
                == "…/k: the cluster key is missing: copy it from another host; on the first host, run 'electctl key generate …/k'"
        )
        directory.make("d")
        let notAFile = message { () throws(ConfigurationError) in
            _ = try ClusterKey(path: directory.path + "/d", credentialsDirectory: nil)
        }
        #expect(
            notAFile
                == "…/d: is not a cluster key, because it is not a regular file: write the path of the file in Key="
        )
    }

    @Test("base64 is exactly that of RFC 4648")
    func base64Vectors() {
        // RFC 4648 section 10.
        let vectors = [
            "": "", "f": "Zg==", "fo": "Zm8=", "foo": "Zm9v", "foob": "Zm9vYg==",
            "fooba": "Zm9vYmE=", "foobar": "Zm9vYmFy",
        ]
        for (plain, letters) in vectors {
            #expect(base64(Array(plain.utf8)) == letters)
            #expect(bytes(base64: letters.utf8) == Array(plain.utf8))
        }
        for wrong in ["Zg", "Zg=", "Z===", "====", "Zh==", "Zm9=", "Zg==Zg==", "Zm 9v", "Zm9-"] {
            #expect(bytes(base64: wrong.utf8) == nil, "\(wrong)")
        }
    }
}
