// SPDX-License-Identifier: Apache-2.0

extension Error {
    /// Whether this error only reports a cancellation, directly or by wrapping other errors.
    ///
    /// Libraries share no type for that, and this module imports none of them. However, they agree
    /// on the name, as in `HTTPClientError.cancelled`.
    var isCancellation: Bool { isCancellation(depth: 6) }

    private func isCancellation(depth: Int) -> Bool {
        let isCancelledURLRequest = _domain == "NSURLErrorDomain" && _code == -999
        let name = String(describing: self).split(separator: ".").last
        if self is CancellationError || isCancelledURLRequest { return true }
        if name == "cancelled" || name == "canceled" { return true }
        // A second error beside the cancellation, such as a failed rollback, is a failure.
        let causes = errors(inside: self, depth: depth)
        return !causes.isEmpty && causes.allSatisfy { $0.isCancellation(depth: depth - 1) }
    }
}

/// Finds the errors among a value's properties, because Swift has no protocol for a wrapped error.
/// The depth ends the search in a cycle of references.
private func errors(inside value: Any, depth: Int) -> [any Error] {
    guard depth > 0 else { return [] }
    return Mirror(reflecting: value).children.flatMap { child in
        (child.value as? any Error).map { [$0] } ?? errors(inside: child.value, depth: depth - 1)
    }
}
