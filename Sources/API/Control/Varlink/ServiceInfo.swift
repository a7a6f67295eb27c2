// SPDX-License-Identifier: Apache-2.0

/// The reply of Varlink's GetInfo.
public struct ServiceInfo: Hashable, Sendable, Decodable, JSONWritable {
    public var vendor: String
    public var product: String
    public var version: String
    public var url: String
    public var interfaces: [String]

    public init(version: String = Release.version) {
        vendor = "The electd authors"
        product = "electd"
        self.version = version
        url = "man:electd(8)"
        interfaces = Interface.allCases.map(\.rawValue)
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("vendor", vendor)
            writer.field("product", product)
            writer.field("version", version)
            writer.field("url", url)
            writer.field("interfaces", interfaces)
        }
    }
}
