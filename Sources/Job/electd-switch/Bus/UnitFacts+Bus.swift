// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import SystemdBus

extension UnitFacts {
    private static let stopsOthers = [
        "ConsistsOf", "BoundBy", "RequiredBy", "RequisiteOf", "PropagatesStopTo",
    ]
    static let stopsWith = ["PartOf", "BindsTo", "Requires", "Requisite", "StopPropagatedFrom"]
    static let starts = ["Wants", "Requires", "BindsTo", "Upholds"]
    static let startedBy = ["WantedBy", "RequiredBy", "BoundBy", "UpheldBy"]

    static let properties = Set(
        stopsOthers + stopsWith + starts + startedBy + [
            "Id", "LoadState", "Triggers", "TriggeredBy", "Accept", "Before", "After",
            "DropInPaths", "Conditions", "FragmentPath", "SourcePath", "Transient", "Type",
            "RemainAfterExit", "ExecStart", "ExecStop", "ExecStopPost", "PAMName",
            "TimersCalendar", "TimersMonotonic", "Environment", "EnvironmentFiles", "Restart",
            "RestartUSec", "Persistent", "PIDFile", "StopWhenUnneeded", "ExecStartPre",
            "ExecStartPost", "RandomizedDelayUSec", "Asserts",
        ]
    )

    /// Reads a unit's definition from its `properties`; see org.freedesktop.systemd1(5).
    init(of unit: UnitName, _ values: [String: BusValue]) {
        func value(_ name: String) -> BusValue { values[name] ?? .list([]) }
        func names(_ properties: [String]) -> [UnitName] { properties.flatMap { value($0).units } }
        func paths(_ test: String, in list: String) -> [String] {
            value(list).list.filter { $0[0].text == test && $0[1].number + $0[2].number == 0 }
                .map { $0[3].text }
        }
        func commands(_ name: String) -> [[String]] { value(name).list.map { $0[1].texts } }

        self.init()
        load = LoadState(value("LoadState").text)
        dependents = names(Self.stopsOthers + ["Triggers"])
        if value("Accept").number == 1 {
            // A socket with Accept=yes starts a new service instance for each connection, so manage
            // the template instead of the instances.
            let template: UnitName = "\(unit.prefix)@.service"
            dependents = dependents.filter { $0.template != template } + [template]
        }
        dependsOn = names(Self.stopsWith)
        needs = names(Self.starts)
        neededBy = names(Self.startedBy)
        requires = names(["Requires", "Requisite", "BindsTo"])
        boundTo = names(["BindsTo", "StopPropagatedFrom"])
        partOf = value("PartOf").units
        triggeredBy = value("TriggeredBy").units
        before = value("Before").units
        after = value("After").units
        dropIns = value("DropInPaths").texts.map(\.fileName)
        conditions = paths("ConditionPathExists", in: "Conditions")
        assertedMounts = paths("AssertPathIsMountPoint", in: "Asserts").map(UnitName.init(mountAt:))
        isRefused = paths("AssertPathExists", in: "Asserts").contains(DropIn.refusalPath)
        hasFile =
            load == .loaded && value("FragmentPath").text != "" && value("Transient").number == 0
        isNetworkMount = unit.isMount && NetworkFileSystem.includes(value("Type").text)
        isOneshot = value("Type").text == "oneshot"
        isForking = value("Type").text == "forking"
        isScript = value("SourcePath").text.contains("/init.d/")
        // Read the unit's files to learn what the administrator has set, since systemd does not say
        // where a value comes from. Skip the generated file of an init script, whose Restart=no is
        // not the administrator's choice.
        let files = (isScript ? [] : [value("FragmentPath").text]) + value("DropInPaths").texts
        let own = UnitText(
            files: files.filter { !DropIn.isGenerated($0.fileName) },
            isElectdTarget: Instance(target: unit) != nil
        )
        restart = values["Restart"].map { RestartPolicy($0.text) }
        // The files only tell an explicit `no` from the default. If they have another value, systemd
        // has ignored that line, for example because of a comment at its end.
        if restart == .no, own["Restart"]?.words.first != "no" { restart = nil }
        hasOwnRestart = restart != nil && own["Restart"] != nil
        stopsWhenUnneeded = value("StopWhenUnneeded").number == 1
        hasPIDFile = value("PIDFile").text != ""
        declared = (Self.starts + Self.startedBy).flatMap(own.words).map { UnitName($0) }
        if Instance(target: unit) != nil {
            // The packaged file attaches nothing, and each word costs a call to systemd.
            let edited: [String] = files.filter { $0.hasPrefix("/etc/") || $0.hasSuffix(".conf") }
            named =
                UnitText(
                    files: edited.filter { !DropIn.isGenerated($0.fileName) },
                    isElectdTarget: true
                ).possibleNames
        }
        restartDelay = .microseconds(value("RestartUSec").number)
        remainsAfterExit = value("RemainAfterExit").number == 1
        hasStopCommand = !(commands("ExecStop") + commands("ExecStopPost")).isEmpty
        variables = value("Environment").texts
        variableFiles = value("EnvironmentFiles").list.map { $0[0].text }

        let programs = commands("ExecStart").compactMap { $0.first?.fileName }
        isPlaceholder =
            programs == ["true"] && (commands("ExecStartPre") + commands("ExecStartPost")).isEmpty
        // docker usually starts work outside the unit's control group. A promotion is exempt, because
        // it may only talk to a service that runs on every host.
        if !isPromotion, programs.contains("docker") { cgroupEscapeCause = "docker" }
        cgroupEscapeCause =
            commands("ExecStart").compactMap(EscapingCommand.container).first ?? cgroupEscapeCause
        isCertainToEscape = commands("ExecStart").contains(where: EscapingCommand.isCertain)
        if value("PAMName").text != "" { cgroupEscapeCause = "PAMName=" }
        if value("SourcePath").text.hasSuffix(".kube") { cgroupEscapeCause = "podman kube" }
        isPod = value("SourcePath").text.hasSuffix(".pod")
        if isPod { cgroupEscapeCause = nil }

        let intervals = value("TimersMonotonic").list.map {
            "\($0[0].text.dropLast("USec".count))Sec="
        }
        refiringTimerSetting = intervals.first {
            ["OnBootSec=", "OnStartupSec=", "OnActiveSec="].contains($0)
        }
        hasRandomDelay = value("RandomizedDelayUSec").number > 0
        awaitsFirstRun =
            !intervals.isEmpty && refiringTimerSetting == nil
            && value("TimersCalendar").list.isEmpty
        if !value("TimersCalendar").list.isEmpty {
            missedRuns = own.isTrue("Persistent") ? .catchUp : .skipped
            // Without the Persistent= that our generator adds, systemd ignores the timer's stamp
            // file, so the timer may fire a second time after a failover.
            if value("Persistent").number == 0 { refiringTimerSetting = "OnCalendar=" }
        }
    }
}
