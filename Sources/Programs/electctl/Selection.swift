// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import Linux
import Synchronization

/// Which clusters of this host a command line is for. `--instance` and `--all` are handled here, so
/// that each command only ever works for `Instance.current`.
struct Selection {
    /// The command line without those two options. For a command that only talks to the daemon,
    /// `--config` has been replaced by the `--socket` that the file implies.
    private(set) var arguments: [String] = []
    private(set) var wantsAll = false
    /// The options that select a cluster, or else the environment variables that do. `init` ensures
    /// that they all select the same one.
    private var choices: [Choice] = []

    /// One option or environment variable, and the cluster that it selects.
    private struct Choice {
        /// The option or variable, as it is shown in an error.
        var source: String
        var instance: Instance
        /// The socket or file that was named, which a container may have mounted anywhere; nil if the
        /// cluster was selected by name.
        var path: String?

        var isName: Bool { path == nil }
        var hasUsualPath: Bool {
            [nil, instance.socket, instance.configurationFile].contains(path)
        }
    }

    /// Nil if nothing selects a cluster.
    var instance: Instance? { choices.first?.instance }

    var isQuiet: Bool {
        arguments.prefix { $0 != "--" }.contains(where: ["-q", "--quiet"].contains)
    }

    init(_ words: [String]) throws(Failure) {
        try readOptions(words[...])
        if wantsAll, let choice = choices.first {
            throw Failure(.usage, "give --all or \(choice.source), not both")
        }
        if choices.isEmpty, !wantsAll { try readVariables() }
        if let other = choices.first(where: { $0.instance != instance }) {
            throw Failure(
                .usage,
                "\(choices[0].source) and \(other.source) select different clusters: leave one of them out"
            )
        }
    }

    /// Sets `Instance.current`. Only `create` and `join` may name an instance that does not exist.
    func apply() throws(Failure) {
        let instance = instance ?? .default
        let isByName = wantsAll || (!choices.isEmpty && choices.allSatisfy(\.isName))
        OutputStyle.current.withLock { $0.isQuiet = isQuiet }
        CommandStyle.current.isForService =
            HostProbe.hasSystemd && choices.allSatisfy(\.hasUsualPath)
        let inherited = Electd.socket
        _ = Caller.variables
        Instance.current = instance
        let socket =
            isByName || Instance(owning: inherited) != instance ? instance.socket : inherited
        if socket != Electd.socket { ProcessEnvironment["ELECTD_SOCKET"] = socket }
        guard isByName, instance.isUnknown, !["create", "join"].contains(arguments.first) else {
            return
        }
        let known = Instance.local.map(\.description).joined(separator: ", ")
        throw Failure(
            .unreachable,
            "this host has no instance \(instance)\(known.isEmpty ? "" : ", only \(known)"): correct "
                + "the name, or run \(command: "electctl join")"
        )
    }

    private mutating func readOptions(_ words: ArraySlice<String>) throws(Failure) {
        var rest = words
        while let word = rest.first, word != "--" {
            rest.removeFirst()
            let option = String(word.prefix { $0 != "=" })
            let value = option == word ? rest.first ?? "" : String(word.dropFirst(option.count + 1))
            let source = "\(option) \(value)"
            switch option {
            case "--instance":
                choices.append(Choice(source: source, instance: try Self.parse(value)))
                if option == word { rest.removeFirst() }
            case "--all" where option == word: wantsAll = true
            case "--config" where Self.needsOnlySocket(arguments):
                guard !value.isEmpty, !words.prefix(while: { $0 != "--" }).contains(where: isSocket)
                else { throw Failure(.usage, "give either --config FILE or --socket PATH") }
                choices.append(
                    Choice(source: source, instance: Instance(reading: value), path: value)
                )
                arguments += ["--socket", try Configuration.socket(configuredIn: value)]
                if option == word { rest.removeFirst() }
            case "--socket", "--config":
                choices.append(
                    Choice(source: source, instance: Instance(reading: value), path: value)
                )
                arguments.append(word)
            default: arguments.append(word)
            }
        }
        arguments += rest
    }

    private func isSocket(_ word: String) -> Bool { word.prefix { $0 != "=" } == "--socket" }

    /// The commands that read the configuration themselves.
    static let fileCommands: [String] = [
        "create", "join", "token", "leave", "init", "recover", "check", "doctor",
    ]

    /// False for `fileCommands`, and for the commands that are about no host.
    private static func needsOnlySocket(_ command: [String]) -> Bool {
        switch command.first {
        case let name? where fileCommands.contains(name): false
        case "sandbox", "completion", "help", nil: false
        case "key": command.dropFirst().first == "rotate"
        default: true
        }
    }

    private mutating func readVariables() throws(Failure) {
        if let name = ProcessEnvironment["ELECTD_INSTANCE"], !name.isEmpty {
            let instance = try Self.parse(name)
            choices.append(Choice(source: "ELECTD_INSTANCE=\(name)", instance: instance))
        }
        if let path = ProcessEnvironment["ELECTD_SOCKET"], !path.isEmpty {
            choices.append(
                Choice(
                    source: "ELECTD_SOCKET=\(path)",
                    instance: Instance(owning: path),
                    path: path
                )
            )
        }
    }

    private static func parse(_ name: String) throws(Failure) -> Instance {
        if let instance = Instance(name) { return instance }
        let objection = HostName.objection(to: name) ?? "its name must not end in -switch"
        throw Failure(.usage, "cannot select this instance: \(objection)")
    }
}
