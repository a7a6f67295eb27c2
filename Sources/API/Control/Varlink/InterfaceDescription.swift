// SPDX-License-Identifier: Apache-2.0

/// The reply of Varlink's GetInterfaceDescription.
public struct InterfaceDescription: Hashable, Sendable, Decodable, JSONWritable {
    public var description: String

    public init(_ interface: Interface) { description = interface.description }

    public func write(to writer: inout JSONWriter) {
        writer.object { $0.field("description", description) }
    }
}
