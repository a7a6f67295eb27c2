// SPDX-License-Identifier: Apache-2.0

/// Something that the doctor reports. Findings are derived from snapshots, and never directly from
/// the host, so that tests can supply any situation.
struct Finding: Hashable, Sendable {
    /// The identifier that scripts match, which must never change. Write it as a literal, so that
    /// DocumentTests can compare it with the list in docs/monitoring.adoc.
    let code: String
    /// A fault makes the doctor exit with status 1. Any other finding is only a remark.
    let isFault: Bool
    let message: String
    let remedy: String

    static func fault(_ code: String, _ message: String, remedy: String) -> Finding {
        Finding(code: code, isFault: true, message: message, remedy: remedy)
    }

    static func remark(_ code: String, _ message: String, remedy: String) -> Finding {
        Finding(code: code, isFault: false, message: message, remedy: remedy)
    }
}

extension [Finding] {
    mutating func addFault(_ code: String, _ message: String, remedy: String) {
        append(.fault(code, message, remedy: remedy))
    }

    mutating func addRemark(_ code: String, _ message: String, remedy: String) {
        append(.remark(code, message, remedy: remedy))
    }
}
