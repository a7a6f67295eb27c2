// SPDX-License-Identifier: Apache-2.0

import Config
import Linux

/// Finds out facts about this host from its files and from programs such as systemctl(1).
package enum HostProbe {
    /// Whether systemd manages this host, as in sd_booted(3).
    package static var hasSystemd: Bool { FileSystem.exists("/run/systemd/system") }

    package static func file(_ path: String) -> String? {
        guard let bytes = try? File.contents(path, limit: 1 << 16) else { return nil }
        let text = String(decoding: bytes, as: UTF8.self)
        return text.hasSuffix("\n") ? String(text.dropLast()) : text
    }

    /// Runs a program and returns its output; nil if it fails or takes more than five seconds.
    package static func program(_ words: String...) -> String? { program(words) }

    package static func program(_ words: [String]) -> String? {
        // An ordinary user's PATH may lack the sbin directories.
        let script = "PATH=$PATH:/usr/sbin:/sbin exec timeout 5 \"$@\""
        var launch = Launch(["sh", "-c", script, "sh"] + words)
        launch.streams = (nil, nil, nil)
        return launch.captureOutput().map { String(decoding: $0, as: UTF8.self) }
    }

    /// The words of a unit's property; nil if systemctl(1) fails.
    package static func property(_ name: String, of unit: String) -> [String]? {
        program("systemctl", "show", "-P", name, "--", unit).map { unquotedWords(in: $0[...]) }
    }

    package static func mainProcess(of unit: String) -> Int32? {
        property("MainPID", of: unit)?.first.flatMap { Int32($0) }.flatMap { $0 > 0 ? $0 : nil }
    }

    /// Looks up a user ID with getent(1). electctl is linked statically, so the NSS modules that
    /// getpwnam(3) loads would crash it.
    package static func user(named name: String) -> UInt32? {
        let fields = program("getent", "passwd", name)?.split(
            separator: ":",
            omittingEmptySubsequences: false
        )
        return fields.flatMap { $0.count > 2 ? UInt32($0[2]) : nil }
    }

    /// Finds `Key=value`, as systemctl prints it.
    package static func value(_ key: String, in text: String) -> String? {
        let line = text.split(separator: "\n").first { $0.hasPrefix("\(key)=") }
        return line.map { String($0.dropFirst(key.count + 1)) }
    }
}
