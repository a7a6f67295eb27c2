// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules

/// The unit file of the job's main service.
struct ServiceDefinition {
    enum Kind {
        /// An ordinary service with a main process.
        case daemon
        /// An init script, which systemd keeps active even without processes.
        case script
        /// A oneshot, which is `activating` for as long as it works.
        case task
    }

    /// The directive by which the service names its dependency.
    enum Relation: String, CaseIterable {
        case wants = "Wants"
        case requires = "Requires"
        case requisite = "Requisite"
        case bindsTo = "BindsTo"
        case partOf = "PartOf"

        /// Whether a stop or a restart of the dependency also stops or restarts the service.
        var propagatesStops: Bool { self != .wants }
        /// Whether a start of the service also starts the dependency.
        var startsDependency: Bool { self != .requisite && self != .partOf }
        /// Whether a start of the service fails if the dependency is not active.
        var needsDependency: Bool { self != .wants && self != .partOf }
    }

    var kind = Kind.daemon
    /// The value of `Restart=`; nil if neither the unit file nor a drop-in sets it.
    var restart: RestartPolicy?
    /// Nil if the service has no dependency.
    var relation: Relation?

    /// What electd-switch would learn about the service from systemd.
    var facts: UnitFacts {
        var facts = UnitFacts()
        facts.dependents = [JobSetup.timedService]
        facts.restart = restart
        facts.isForking = kind == .script
        facts.isOneshot = kind == .task
        if relation?.propagatesStops == true { facts.dependsOn = [JobSetup.dependency] }
        if relation?.needsDependency == true { facts.requires = [JobSetup.dependency] }
        if relation == .bindsTo { facts.boundTo = [JobSetup.dependency] }
        return facts
    }
}
