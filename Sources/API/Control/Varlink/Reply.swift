// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import FoundationEssentials

/// A reply, as a client reads it.
public struct Reply<Content: Decodable> {
    public var content: Content
    /// Whether more replies to the same call follow.
    public var continues: Bool

    /// Parses a message without its NUL. Throws the error that electd replied with, or `malformed`.
    public init(_ message: [UInt8]) throws(ControlError) {
        let envelope: VarlinkReply<Content>
        do {
            envelope = try JSONDecoder().decode(VarlinkReply<Content>.self, from: Data(message))
        } catch {
            throw .malformed(
                """
                cannot read the reply of electd, which may be of another release: install the same release \
                of both programs, and \(run: "systemctl restart electd")
                """
            )
        }
        switch envelope.result {
        case .success(let content): self.content = content
        case .failure(let error): throw error
        }
        continues = envelope.continues
    }
}

/// A Varlink reply, which has either parameters or an error.
private struct VarlinkReply<Content: Decodable>: Decodable {
    var result: Result<Content, ControlError>
    var continues: Bool

    init(from decoder: any Decoder) throws {
        let object = try decoder.container(keyedBy: CodingKeys.self)
        continues = try object.decodeIfPresent(Bool.self, forKey: .continues) ?? false
        if let name = try object.decodeIfPresent(String.self, forKey: .error) {
            let parameters = try object.decodeIfPresent(
                ControlError.Parameters.self,
                forKey: .parameters
            )
            result = .failure(ControlError(name: name, parameters ?? ControlError.Parameters()))
        } else {
            result = .success(try object.decode(Content.self, forKey: .parameters))
        }
    }

    private enum CodingKeys: String, CodingKey {
        case parameters, error, continues
    }
}
