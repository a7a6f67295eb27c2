// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// The error `Refused` with its flag `temporary`. `ControlError.refused` cannot carry the flag,
/// because programs match that case.
package enum TemporaryRefusal {
    /// The whole Varlink reply, including its NUL.
    package static func reply(_ message: String) -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("error", ControlError.refused(message).name)
            writer.field("parameters") { writer in
                writer.object { writer in
                    writer.field("message", message)
                    writer.field("temporary", true)
                }
            }
        }
        writer.append(0)
        return writer.bytes
    }

    /// Whether a reply, without its NUL, has the flag.
    package static func isMarked(_ reply: [UInt8]) -> Bool {
        struct Flag: Decodable { var temporary: Bool? }
        struct Envelope: Decodable { var parameters: Flag }
        let envelope = try? JSONDecoder().decode(Envelope.self, from: Data(reply))
        return envelope?.parameters.temporary ?? false
    }
}
