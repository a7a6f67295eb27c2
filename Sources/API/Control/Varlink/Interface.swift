// SPDX-License-Identifier: Apache-2.0

/// The Varlink interfaces that electd serves.
public enum Interface: String, CaseIterable, Hashable, Sendable {
    case electd = "io.electd"
    /// The interface that every Varlink service has.
    case service = "org.varlink.service"

    public var description: String {
        switch self {
        case .electd: String(decoding: PackageResources.io_electd_varlink, as: UTF8.self)
        case .service: String(decoding: PackageResources.org_varlink_service_varlink, as: UTF8.self)
        }
    }
}
