// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Recognises commands that start processes outside their unit's control group, where killing the
/// unit does not reach them. Only the leader can observe where the processes really run. Inspecting
/// the command lets electd also warn on followers, and before the unit has ever run.
package enum EscapingCommand {
    package static let engines = [
        "docker", "podman", "nerdctl", "docker-compose", "podman-compose",
    ]

    package static let advice =
        "change the user with User= or 'runuser -u', use a snap's own service instead of /snap/bin, "
        + "and start a container with "
        + "'podman run --cgroups=split' and no restart policy, as in electd-recipes(7)"

    package static func warning(_ unit: UnitName, cause: String) -> String {
        "processes of \(unit) leave its control group (\(cause)), so they can run on two hosts at once"
    }

    /// Why a unit for which `isCertain` holds stays down.
    package static func refusal(_ unit: UnitName) -> String {
        "electd does not start \(unit), because \(JobReason.Cause.escapingContainer.text)"
    }

    private static func isEngine(_ word: String) -> Bool {
        engines.contains { word == $0 || word.hasSuffix("bin/\($0)") }
    }

    /// Returns how the command probably starts a container outside its unit; nil if nothing
    /// suggests that. This is enough for a warning, whereas a refusal needs `isCertain`.
    package static func container(startedBy command: [String]) -> String? {
        let words = command.flatMap { $0.split { $0.isWhitespace || $0 == "=" } }.map(String.init)
        let isWrapped = ["sh", "bash", "env", "runuser"].contains(words.first?.fileName)
        let calls = words.split(separator: "&&").map { $0.drop { isWrapped && !isEngine($0) } }
        return calls.compactMap(container(startedByCall:)).first
    }

    private static func container(startedByCall call: ArraySlice<String>) -> String? {
        let harmless: [String] = ["exec", "healthcheck"]
        guard let engine = call.first?.fileName, engines.contains(engine),
            let verb = call.first(where: (["run", "start", "up", "kube"] + harmless).contains),
            !harmless.contains(verb)
        else { return nil }
        guard engine == "podman" else { return engine }
        guard verb == "run" else { return "podman \(verb == "up" ? "compose" : verb)" }

        func value(of option: String) -> String? { call.drop { $0 != option }.dropFirst().first }
        // In its other modes, Podman moves the container into a scope of its own.
        guard ["split", "disabled"].contains(value(of: "--cgroups")) else {
            return "podman run without --cgroups=split"
        }
        // With these, podman-restart.service starts the container at the next boot.
        return ["always", "unless-stopped"].contains(value(of: "--restart"))
            ? "a restart policy" : nil
    }
}
