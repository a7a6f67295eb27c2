// SPDX-License-Identifier: Apache-2.0

package import JobTypes

/// One reason why a host is not ready, with a code for programs beside the sentence for people.
public struct UnreadyCause: Hashable, Sendable, Decodable, JSONWritable {
    /// A stable code such as `command` or `recovering`; io.electd.varlink lists them.
    public var code: String
    public var text: String

    /// Nil for a code that only a later release knows.
    package var kind: UnreadyReason.Code? { UnreadyReason.Code(rawValue: code) }

    /// Whether a health check of `[Ready]` fails, so that the host may be unfit even as a follower.
    /// The other causes only keep it from leading. An unknown cause counts as a failing check.
    public var isFailingCheck: Bool {
        switch kind {
        case .unit, .link, .command, .program, .noResult, nil: true
        case .keptFailing, .recovering, .shutdown, .other: false
        }
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("code", code)
            writer.field("text", text)
        }
    }
}

extension UnreadyCause {
    package init(_ reason: UnreadyReason) {
        self.init(code: reason.code.rawValue, text: reason.text)
    }
}
