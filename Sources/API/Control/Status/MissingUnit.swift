// SPDX-License-Identifier: Apache-2.0

/// A leader unit that only some of the hosts that may lead have.
public struct MissingUnit: Hashable, Sendable, Decodable, JSONWritable {
    public var unit: String
    /// The members that are up and may lead, but do not have it as a leader unit.
    public var hosts: [String]

    package init(unit: String, hosts: [String]) {
        self.unit = unit
        self.hosts = hosts
    }

    package var message: String {
        "\(unit) is missing from the job on \(hosts.joined(separator: ", "))"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("unit", unit)
            writer.field("hosts", hosts)
        }
    }
}
