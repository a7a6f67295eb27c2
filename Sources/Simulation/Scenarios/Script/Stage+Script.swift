// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The interpreter of scripts. It reads the first word of a line, and passes the rest to that command.

extension Stage {
    private static let notePrefix = "# "

    /// Plays these commands as a preparation, which neither the diagram nor the log shows.
    convenience init(_ commands: String...) {
        self.init()
        // A diagram is easier to read without these, unless the preparation asks for them with `show`.
        hiddenKinds.formUnion([.canvass, .join])
        for command in commands { run(command) }
        beginDiagram()
        clearLog()
    }

    /// Plays commands that are part of the source code, so that a wrong one is a programming error.
    func run(_ commands: String...) {
        for command in commands {
            do { try play(command) } catch { preconditionFailure("\(command): \(error)") }
        }
    }

    /// Plays one line. A line that begins with `# ` is a sentence for the diagram.
    func play(_ line: String) throws(ScriptError) {
        if line.first == Self.notePrefix.first {
            return drawNote(String(line.dropFirst(Self.notePrefix.count)))
        }
        var words = ScriptWords(line)
        guard let verb = words.nextIfPresent() else { return }
        if let verb = SetupVerb(rawValue: verb) {
            try play(verb, &words)
        } else if let verb = TimeVerb(rawValue: verb) {
            try play(verb, &words)
        } else if let verb = NetworkVerb(rawValue: verb) {
            try play(verb, &words)
        } else if let verb = HostVerb(rawValue: verb) {
            try play(verb, on: nextHost(&words), &words)
        } else if let verb = EachHostVerb(rawValue: verb) {
            let named = try words.rest().map(host(named:))
            for host in named.isEmpty ? hosts : named { play(verb, on: host) }
        } else {
            throw ScriptError("no story has the word '\(verb)'")
        }
    }

    func host(named label: String) throws(ScriptError) -> Host {
        guard let host = host(label) else { throw ScriptError("there is no host '\(label)'") }
        return host
    }

    func nextHost(_ words: inout ScriptWords) throws(ScriptError) -> Host {
        try host(named: words.next())
    }
}
