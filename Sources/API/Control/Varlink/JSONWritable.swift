// SPDX-License-Identifier: Apache-2.0

/// A value that can write itself as JSON, for a reply or a file.
public protocol JSONWritable {
    func write(to writer: inout JSONWriter)
}

extension JSONWritable {
    /// The JSON, without a newline or NUL.
    public var json: [UInt8] {
        var writer = JSONWriter()
        write(to: &writer)
        return writer.bytes
    }

    /// Returns a whole Varlink reply, including its NUL. If it `continues`, more replies follow.
    public func reply(continues: Bool = false) -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("parameters") { write(to: &$0) }
            if continues { writer.field("continues", true) }
        }
        writer.append(0)
        return writer.bytes
    }
}
