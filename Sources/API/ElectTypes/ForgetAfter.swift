// SPDX-License-Identifier: Apache-2.0

/// The label with which a host says that it is passing: the cluster forgets it when it has been down
/// for this time.
package enum ForgetAfter {
    package static let label = "electd.forget-after"

    /// Nil unless the text is a time above zero.
    package static func time(_ text: String) -> Span? {
        (try? Span(timeSpan: text)).flatMap { $0 > .zero ? $0 : nil }
    }
}
