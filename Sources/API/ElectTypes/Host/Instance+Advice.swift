// SPDX-License-Identifier: Apache-2.0

extension Instance {
    /// Rewrites the commands that a message quotes, so that they address this instance.
    ///
    /// Messages are written for the default cluster, and some come from another host, which may run
    /// the cluster under another instance. So this is applied where a message leaves the program.
    /// Applying it twice changes nothing.
    package func qualify(_ message: String) -> String {
        guard name != nil else { return message }
        let parts = message.split(separator: "'", omittingEmptySubsequences: false)
        return parts.indices.map { index in
            // Treat the text between any two quotes as a possible command. Apostrophes in the
            // message make it impossible to tell opening quotes from closing ones.
            let isQuoted = index > 0 && index < parts.count - 1
            return isQuoted ? qualify(command: parts[index]) : String(parts[index])
        }.joined(separator: "'")
    }

    private func qualify(command: Substring) -> String {
        let words = command.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        guard ["electctl", "electd", "systemctl", "journalctl"].contains(words[0]),
            !words.contains(where: ["--instance", "--all", "--config", "--socket"].contains)
        else { return String(command) }
        return words.enumerated().map { index, word in
            if word == "electctl" { return "electctl --instance \(self)" }
            if word == "electd", index == 0 { return "electd --config \(configurationFile)" }
            if word == "electd-leader.target" { return "electd-leader@\(self).target" }
            if word == "electd-follower.target" { return "electd-follower@\(self).target" }
            let service = Service.allCases.first {
                [$0.rawValue, Self.default.unit($0)].contains(word)
            }
            return service.map(unit) ?? word
        }.joined(separator: " ")
    }
}

extension String {
    /// This message for the user of a daemon that systemd does not run. Messages are written for the
    /// service, so this too is applied where they leave the program, before `Instance.qualify`.
    package var withoutServiceCommands: String {
        guard utf8.contains(UInt8(ascii: "'")) else { return self }
        let phrases: KeyValuePairs<String, String> = [
            "to start it, run 'systemctl start electd'": "start it again",
            "run 'systemctl start electd'": "start electd",
            "run 'systemctl restart electd'": "restart electd",
            "run 'systemctl reload electd'": "send SIGHUP to electd",
            "run 'journalctl -u electd'": "read the log of electd",
            "'systemctl restart electd'": "a restart of electd",
            "'systemctl status electd'": "the log of electd",
            "'journalctl -u electd'": "the log of electd",
        ]
        return phrases.reduce(self) { $0.replacing($1.key, with: $1.value) }
    }
}
