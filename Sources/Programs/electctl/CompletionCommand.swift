// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import CommandSupport

/// `electctl completion` prints the script with which a shell completes commands and member names.
struct CompletionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Print the completion script for a shell.",
        discussion: """
            The package installs these scripts. To install one by hand for bash: electctl completion bash \
            >~/.local/share/bash-completion/completions/electctl
            """
    )

    /// The shells for which there is a completion script.
    enum Shell: String, ExpressibleByArgument, CaseIterable {
        case bash, zsh, fish
    }

    @Argument(help: "bash, zsh or fish.")
    var shell: Shell

    func run() {
        let kind: CompletionShell =
            switch shell {
            case .bash: .bash
            case .zsh: .zsh
            case .fish: .fish
            }
        standardOutput(Electctl.completionScript(for: kind))
        if shell == .bash { standardOutput(Self.bashKeys) }
    }

    /// The generated script treats every word as a file name, so bash would escape the `=` of a key,
    /// and add a space before its value.
    private static let bashKeys: String = """
        _electctl_with_keys() {
            _electctl "$@"
            [[ ${COMPREPLY[0]-} != *= ]] || compopt -o nospace +o filenames
        }
        complete -o filenames -F _electctl_with_keys electctl
        """
}
