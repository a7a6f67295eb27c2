// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Election
import FakeElectd
import Testing

@testable import SetupCommands

@Suite("the token of create and join")
struct TokenTests {
    private let token: Token

    init() throws {
        token = Token(
            cluster: "prod-db",
            addresses: try OperatorValue.endpoints("10.0.0.1 [fd00::1]:7"),
            keys: [0..<32, 32..<64].compactMap { ClusterKey(bytes: [UInt8]($0)) }
        )
    }

    @Test("the text stays the same in every release")
    func golden() {
        #expect(
            token.text == """
                electd_token1_006802000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d\
                1e1f202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f70726f642d64\
                622031302e302e302e313a37333737205b666430303a3a315d3a37d97beadb
                """
        )
    }

    @Test("the id of the cluster follows the first part of the token, under a checksum")
    func clusterID() throws {
        var named = token
        named.clusterID = ClusterID([UInt8](repeating: 0xAB, count: 16))
        named.generation = 0xABAB_ABAB
        #expect(
            named.text.contains("electd_token1_0069") && named.text.count == token.text.count + 50
        )
        #expect(named.text.dropLast(8).hasSuffix(String(repeating: "ab", count: 20)))
        #expect(try Token(in: Array("\(named.text)\nabc".utf8)) == named)
        #expect(try Token(in: Array("\(token.text)\n\(named.text.suffix(40))".utf8)) == token)
    }

    @Test("a token survives what terminals, editors and mail do to it")
    func pasted() throws {
        var texts = [
            token.text.uppercased(), "\u{FEFF}“\(token.text)”\r\n",
            "wrote a file\n\(token.text)\ndb1 is a voter", "\u{1B}[200~\(token.text)\u{1B}[201~",
        ]
        for gap in [" ", "\n", "\r\n", "\n> ", " \\\n", "\u{A0}", "\u{200B}"] {
            texts.append(token.text.map { String($0) }.joined(separator: gap))
        }
        for text in texts { #expect(try Token(in: Array(text.utf8)) == token) }
        let utf16: [UInt8] = token.text.utf8.flatMap { [$0, 0] }
        #expect(try Token(in: [0xFF, 0xFE] + utf16) == token)
    }

    @Test("a changed or missing digit is refused, at every position", arguments: [false, true])
    func damaged(hasID: Bool) {
        var token = token
        if hasID { token.clusterID = ClusterID([UInt8](1...16)) }
        let text = Array(token.text.utf8)
        for index in Token.prefix.count..<text.count {
            var changed = text
            var shorter = text
            changed[index] = UInt8(ascii: text[index] == UInt8(ascii: "0") ? "1" : "0")
            shorter.remove(at: index)
            #expect(throws: Token.Fault.self) { try Token(in: changed) }
            #expect(throws: Token.Fault.self) { try Token(in: shorter) }
            #expect(throws: Token.Fault.incomplete) { try Token(in: Array(text[..<index])) }
        }
    }

    @Test("a token with a right checksum cannot add lines to the configuration, or lack a part")
    func invalid() {
        var wrong = [token, token, token]
        wrong[0].cluster = "a\nKey=/tmp/key"
        wrong[1].keys = []
        wrong[2].addresses = []
        for one in wrong {
            #expect(throws: Token.Fault.damaged) { try Token(in: Array(one.text.utf8)) }
        }
    }

    @Test("a host may fail only if a majority and another leader remain")
    func outcome() {
        var status = Samples.status(Samples.answer())
        #expect(status.setupSummary.contains("not fault-tolerant yet"))
        status.quorum.reachable = 3
        #expect(status.setupSummary == "db1 is a voter of prod-db: 1 of 3 hosts may fail")
        var returning = status
        returning.members[0].up = false
        #expect(returning.setupSummary.contains("but counts as down"))
        status.members[0].role = .witness
        #expect(status.setupSummary.contains("not fault-tolerant yet"))
    }
}
