// SPDX-License-Identifier: Apache-2.0

/// The reply of Measure, which probes the network paths between all members.
public struct MeasureReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The members in the decree's order.
    public var hosts: [MeasuredHost]
    /// The daemon's files and addresses.
    public var setup: Setup?

    public init(hosts: [MeasuredHost], setup: Setup? = nil) {
        self.hosts = hosts
        self.setup = setup
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("hosts", hosts)
            writer.field("setup") { writer in
                if let setup { setup.write(to: &writer) } else { writer.null() }
            }
        }
    }
}
