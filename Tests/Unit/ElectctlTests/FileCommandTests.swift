// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import ForkIsolation
import FoundationEssentials
import Testing

/// The commands that work on files, without electd.
@Suite("electctl and its files", .startsProcesses)
struct FileCommandTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    @Test("an invalid configuration exits with 78, and each problem has its line")
    func configuration() throws {
        let file = try directory.replace("c.conf", with: Array("[Cluster]\nNmae=x\nKey=y\n".utf8))
        #expect(
            try electctl("init --member db1=10.0.0.1 --config \(file)") == """
                electctl: \(file):2: unknown key Nmae= in [Cluster]; its keys are Name, Key and Join
                \(file):3: Key= 'y' must be an absolute path, which begins with a slash
                \(file): the name of the cluster is missing: run 'electctl create' or 'join', or add Name= to [Cluster]
                exit 78

                """
        )
    }

    @Test("init with a comment after Key= exits with 78, and creates neither key nor state")
    func comment() throws {
        let text = """
            [Cluster]
            Name=c
            Key=\(directory.path)/new.key   # the same everywhere
            [Node]
            Name=db1
            [Paths]
            State=\(directory.path)/state

            """
        let file = try directory.replace("comment.conf", with: Array(text.utf8))
        let said = try electctl("init --member db1=10.0.0.1 --config \(file)")
        #expect(said.hasPrefix("electctl: \(file):3: Key= has a comment after its value: "))
        #expect(said.hasSuffix("\nexit 78\n"), "\(said)")
        let names = try FileManager.default.contentsOfDirectory(atPath: directory.path)
        #expect(names == ["comment.conf"])
    }

    @Test("a key file is created for its owner only, and never overwritten")
    func key() throws {
        let file = "\(directory.path)/cluster.key"
        #expect(
            try electctl("key generate \(file)")
                == "created the cluster key \(file): copy it to the other hosts, and keep it secret\nexit 0\n"
        )
        let made = try Data(contentsOf: URL(filePath: file))
        let attributes = try FileManager.default.attributesOfItem(atPath: file)
        #expect(made.count == 45 && attributes[.posixPermissions] as? Int == 0o600)
        #expect(
            try electctl("key generate \(file)")
                == "electctl: \(file) exists: a key is never overwritten; move it away first\nexit 5\n"
        )
        #expect(try Data(contentsOf: URL(filePath: file)) == made)
        let one = try electctl("key generate -")
        let two = try electctl("key generate -")
        #expect(one != two && one.count == 52)
        #expect(
            try electctl("key generate --json \(file).2") == #"{"key_file":"\#(file).2"}"#
                + "\nexit 0\n"
        )
        let printed = try electctl("key generate --json -")
        #expect(
            printed.hasPrefix(#"{"key":""#) && printed.hasSuffix("=\"}\nexit 0\n"),
            "\(printed)"
        )
    }

    @Test("init --json prints what it created")
    func makes() throws {
        let key = "\(directory.path)/new.key"
        let state = "\(directory.path)/state"
        let paths = "[Paths]\nRuntime=\(directory.path)/run\n"
        let text = "[Cluster]\nName=c\nKey=\(key)\n[Node]\nName=db1\n\(paths)"
        let file = try directory.replace("init.conf", with: Array(text.utf8))
        let list = "--member db1=10.0.0.1 --member db2=10.0.0.2"
        let call = "init \(list) --config \(file) --state-dir \(state) --json"
        func said(_ output: String) throws -> (made: Made, status: Substring) {
            let lines = output.split(separator: "\n")
            try #require(lines.count == 2, "\(output)")
            return (try JSONDecoder().decode(Made.self, from: Data(lines[0].utf8)), lines[1])
        }
        let first = try said(try electctl(call))
        #expect(first.status == "exit 0" && first.made.node.hasPrefix("db1"))
        #expect(first.made.state_dir == state && first.made.state_made)
        #expect(first.made.key_file == key && first.made.key_made)
        #expect(first.made.remarks.isEmpty)
        let again = try said(try electctl(call))
        #expect(again.status == "exit 0" && again.made.node == first.made.node)
        #expect(!again.made.state_made && !again.made.key_made)
        let other = try electctl("\(call) --member db3=10.0.0.3")
        #expect(
            other.hasPrefix("electctl: \(state) was prepared before") && other.hasSuffix("exit 5\n")
        )
    }

    @Test(
        "init refuses a list of one, creates nothing, and advises create unless the key is mounted",
        arguments: [false, true]
    )
    func listOfOne(isMounted: Bool) throws {
        let paths = "[Paths]\nState=\(directory.path)/state\nRuntime=\(directory.path)/run\n"
        let text = "[Cluster]\nName=c\nKey=\(directory.path)/new.key\n[Node]\nName=db1\n\(paths)"
        let file = try directory.replace("init.conf", with: Array(text.utf8))
        _ = try electctl("key generate \(directory.path)/cluster.key")
        let said = try electctl(
            "init --member db1=10.0.0.1 --config \(file)",
            environment: isMounted ? "CREDENTIALS_DIRECTORY=\(directory.path)" : ""
        )
        #expect(said.contains("list three hosts") && said.hasSuffix("\nexit 5\n"), "\(said)")
        #expect(said.contains("'electctl create'") == !isMounted, "\(said)")
        let names = try FileManager.default.contentsOfDirectory(atPath: directory.path)
        #expect(names.sorted() == ["cluster.key", "init.conf"])
    }

    /// What `init --json` prints.
    private struct Made: Decodable {
        var remarks: [String]
        let node, state_dir, key_file: String
        let state_made, key_made: Bool
    }

    @Test("recover --follow asks before a host gives up its vote")
    func follow() throws {
        let key = "\(directory.path)/new.key"
        let state = "\(directory.path)/state"
        let text = "[Cluster]\nName=c\nKey=\(key)\nJoin=10.0.0.2\n[Node]\nName=db1\n"
        let file = try directory.replace("follow.conf", with: Array(text.utf8))
        let host = "--config \(file) --state-dir \(state)"
        _ = try electctl("init --member db1=10.0.0.1 --member db2=10.0.0.2 \(host)")
        let identity = try Data(contentsOf: URL(filePath: "\(state)/identity"))
        let alone = try electctl("recover --follow \(host) </dev/null")
        #expect(alone.hasSuffix("add --yes\nexit 2\n"), "\(alone)")
        let refused = try electctl("recover --follow \(host)", typing: "no")
        #expect(refused.contains(" will not take part in creating its cluster"), "\(refused)")
        #expect(refused.hasSuffix("nothing was changed\nexit 5\n"), "\(refused)")
        #expect(try Data(contentsOf: URL(filePath: "\(state)/identity")) == identity)
        let done = try electctl("recover --follow \(host)", typing: "yes")
        #expect(done.contains("now end in .lost.1") && done.hasSuffix("exit 0\n"), "\(done)")
        let nothing = try electctl("recover --follow \(host) </dev/null")
        #expect(nothing.hasSuffix("nothing was changed\nexit 0\n"), "nothing to ask: \(nothing)")
    }
}
