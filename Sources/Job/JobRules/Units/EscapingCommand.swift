// SPDX-License-Identifier: Apache-2.0

package import JobTypes

/// Recognises commands that start processes outside their unit's control group, where killing the
/// unit does not reach them. Only the leader can observe where the processes really run. Inspecting
/// the command lets electd also warn on followers, and before the unit has ever run.
package enum EscapingCommand {
    package static let engines = [
        "docker", "podman", "nerdctl", "docker-compose", "podman-compose",
    ]

    /// In its other modes of control groups, Podman moves the container into a scope of its own.
    package static let safeModes: [String] = ["split", "disabled"]

    package static let advice =
        "change the user with 'runuser -u', or with User= and without PAMName=, "
        + "use a snap's own service instead of /snap/bin, and start a container with "
        + "'podman run --cgroups=split' and no restart policy, as in electd-recipes(7)"

    package static func warning(_ unit: UnitName, cause: String) -> String {
        "processes of \(unit) leave its control group (\(cause)), so they can run on two hosts at once"
    }

    /// Why a unit for which `isCertain` holds stays down.
    package static func refusal(_ unit: UnitName) -> String {
        "electd does not start \(unit), because \(JobReason.Cause.escapingContainer.text)"
    }

    /// Whether the command calls a subcommand of an engine that starts a container outside the unit.
    /// A wrong refusal keeps a safe job down, so whatever is not understood is uncertain.
    ///
    /// - Parameter command: The program and its arguments.
    package static func isCertain(_ command: [String]) -> Bool {
        // A variable may hold the option that keeps Podman's container in the unit.
        let modes: [String] = values(of: "--cgroups", in: command)
        let mayStayInside: Bool =
            modes.contains(where: safeModes.contains)
            || (unquotedWords(of: command) + modes).contains { $0.hasPrefix("$") }
        return EngineCall.all(in: command).filter(\.isCertain).contains { call in
            switch (call.subcommand.first, call.subcommand.dropFirst().first) {
            case ("compose", "up"), ("compose", "run"), ("compose", "start"): true
            case ("kube", "play"), ("play", "kube"): true
            case ("run", _): call.engine != "podman" || !mayStayInside
            // Podman's container may have been created with --cgroups=split.
            case ("start", _): call.engine != "podman"
            default: false
            }
        }
    }

    /// Returns how the command probably starts a container outside its unit; nil if nothing
    /// suggests that. This is enough for a warning, whereas a refusal needs `isCertain`.
    package static func container(startedBy command: [String]) -> String? {
        EngineCall.all(in: command).compactMap(container(startedByCall:)).first
    }

    private static func container(startedByCall call: EngineCall) -> String? {
        let harmless: [String] = ["exec", "healthcheck"]
        guard
            let verb = call.arguments.first(
                where: (["run", "start", "up", "kube"] + harmless).contains
            ),
            !harmless.contains(verb)
        else { return nil }
        guard call.engine == "podman" else { return call.engine }
        guard verb == "run" else { return "podman \(verb == "up" ? "compose" : verb)" }
        guard values(of: "--cgroups", in: call.arguments).contains(where: safeModes.contains) else {
            return "podman run without --cgroups=split"
        }
        // With these, podman-restart.service starts the container at the next boot.
        return ["always", "unless-stopped"].contains(
            values(of: "--restart", in: call.arguments).last
        )
            ? "a restart policy" : nil
    }

    /// The values of an option, each of which follows it after `=` or a space.
    private static func values(of option: String, in arguments: [String]) -> [String] {
        let words: [Substring] = unquotedWords(of: arguments).flatMap { $0.split(separator: "=") }
        return zip(words, words.dropFirst()).filter { $0.0 == option }.map { String($0.1) }
    }

    private static func unquotedWords(of arguments: [String]) -> [String] {
        arguments.flatMap(\.words).map { $0.filter { !"\"'".contains($0) } }
    }
}
