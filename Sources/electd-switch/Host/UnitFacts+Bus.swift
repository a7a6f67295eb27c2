// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Jobs
import Systemd

extension UnitFacts {
    private static let stops = [
        "ConsistsOf", "BoundBy", "RequiredBy", "RequisiteOf", "PropagatesStopTo",
    ]
    static let stopsWith = ["PartOf", "BindsTo", "Requires", "Requisite", "StopPropagatedFrom"]
    static let starts = ["Wants", "Requires", "BindsTo", "Upholds"]
    static let startedBy = ["WantedBy", "RequiredBy", "BoundBy", "UpheldBy"]

    static let properties = Set(
        stops + stopsWith + starts + startedBy + [
            "Id", "LoadState", "Triggers", "TriggeredBy", "Accept", "Before", "After",
            "DropInPaths", "Conditions", "FragmentPath", "SourcePath", "Transient", "Type",
            "RemainAfterExit", "ExecStart", "ExecStop", "ExecStopPost", "PAMName",
            "TimersCalendar", "TimersMonotonic", "Environment", "EnvironmentFiles", "Restart",
            "RestartUSec",
        ]
    )

    /// - Parameter values: the `properties`, as in org.freedesktop.systemd1(5).
    init(of unit: String, _ values: [String: BusValue]) {
        func value(_ name: String) -> BusValue { values[name] ?? .list([]) }
        func names(_ properties: [String]) -> [String] { properties.flatMap { value($0).texts } }
        func commands(_ name: String) -> [[String]] { value(name).list.map { $0[1].texts } }

        self.init()
        load = value("LoadState").text
        dependents = names(Self.stops + ["Triggers"])
        if value("Accept").number == 1 {
            // Each connection is a new instance.
            let template = "\(unit.stem.prefix { $0 != "@" })@.service"
            dependents = dependents.filter { $0.template != template } + [template]
        }
        dependsOn = names(Self.stopsWith)
        (needs, neededBy) = (names(Self.starts), names(Self.startedBy))
        requires = names(["Requires", "Requisite", "BindsTo"])
        boundTo = value("BindsTo").texts
        triggeredBy = value("TriggeredBy").texts
        (before, after) = (value("Before").texts, value("After").texts)
        dropIns = value("DropInPaths").texts.map(\.fileName)
        conditions = value("Conditions").list
            .filter { $0[0].text == "ConditionPathExists" && $0[1].number + $0[2].number == 0 }
            .map { $0[3].text }
        hasFile =
            load == "loaded" && value("FragmentPath").text != "" && value("Transient").number == 0
        isOneshot = value("Type").text == "oneshot"
        isForking = value("Type").text == "forking"
        isScript = value("SourcePath").text.contains("/init.d/")
        restart = values["Restart"]?.text
        if restart == "no" {
            // That is also the default, and the generator for SysV scripts writes it.
            let files = (isScript ? [] : [value("FragmentPath").text]) + value("DropInPaths").texts
            restart = UnitText(files: files)["Restart"]
        }
        restartDelay = .microseconds(value("RestartUSec").number)
        remainsAfterExit = value("RemainAfterExit").number == 1
        hasStopCommand = !(commands("ExecStop") + commands("ExecStopPost")).isEmpty
        variables = value("Environment").texts
        variableFiles = value("EnvironmentFiles").list.map { $0[0].text }

        let programs = commands("ExecStart").compactMap { $0.first?.fileName }
        isPlaceholder = programs == ["true"]
        // The stop command of a promotion ends what it has started elsewhere.
        if !isPromotion {
            escape = commands("ExecStart").compactMap(Self.escape(of:)).first
        }
        if value("PAMName").text != "" { escape = "PAMName=" }
        if value("SourcePath").text.hasSuffix(".kube") { escape = "podman kube" }

        repetition = value("TimersMonotonic").list.map {
            "\($0[0].text.dropLast("USec".count))Sec="
        }
        .first { ["OnBootSec=", "OnStartupSec=", "OnActiveSec="].contains($0) }
        // Even without Persistent=, a timer that starts again makes up for a run that it has missed.
        if !value("TimersCalendar").list.isEmpty { repetition = "OnCalendar=" }
    }

    /// How this command starts processes outside the control group of its unit; nil if it is not
    /// known to do that.
    private static func escape(of command: [String]) -> String? {
        let program = command.first?.fileName ?? ""
        if ["su", "docker", "docker-compose", "podman-compose"].contains(program) {
            return program
        }
        let verbs = ["run", "start", "compose", "kube"]
        guard program == "podman", let verb = command.first(where: verbs.contains) else {
            return nil
        }
        guard verb == "run" else { return "podman \(verb)" }
        // In its other modes, Podman moves the container into a scope of its own.
        let words = command.flatMap { $0.split(separator: "=") }
        let mode = words.drop { $0 != "--cgroups" }.dropFirst().first
        let stays = mode == "split" || mode == "disabled"
        return stays ? nil : "podman run without --cgroups=split"
    }
}
