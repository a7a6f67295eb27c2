// SPDX-License-Identifier: Apache-2.0

/// What a unit contributes to the job.
package enum UnitRole: Sendable {
    /// It runs a program: a daemon, a script or a oneshot.
    case service
    /// A timer, socket or path, which starts a service when that is needed.
    case trigger
    case virtualIP
    /// Something that services use, such as a mount or a slice.
    case resource
    /// It only pulls in other units, as a target does.
    case group

    /// Whether the unit does real work, or starts some. A host on which no such unit can run does
    /// not provide the job, even if it has the virtual IP and the data.
    package var doesWork: Bool {
        switch self {
        case .service, .trigger: true
        case .virtualIP, .resource, .group: false
        }
    }
}

extension UnitName {
    /// The role as far as the name shows it. A unit of an unknown type is assumed to run a program.
    /// `UnitSet.role(of:)` also recognises a service that only groups other units.
    package var role: UnitRole {
        switch kind {
        case .service, .scope, nil: virtualIP == nil ? .service : .virtualIP
        case .timer, .socket, .path: .trigger
        case .mount, .automount, .swap, .device, .slice: .resource
        case .target: .group
        }
    }
}
