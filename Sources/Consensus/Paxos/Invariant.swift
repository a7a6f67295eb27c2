// SPDX-License-Identifier: Apache-2.0

// An invariant holds as long as this program is correct. Input from outside never breaks one. After
// a broken one, nothing that the process says is reliable, so the process ends and writes its state
// to the journal. `precondition` is not enough: an optimised build prints no message for it.

/// Ends the process unless `condition` holds.
///
/// - Parameter state: The actual state, for the journal. It is evaluated only on failure.
@inlinable
@inline(__always)
public func invariant(
    _ condition: @autoclosure () -> Bool,
    _ state: @autoclosure () -> String,
    file: StaticString = #fileID,
    line: UInt = #line
) {
    guard condition() else { broken(state(), file: file, line: line) }
}

/// Ends the process because an invariant is broken.
@inline(never)
public func broken(
    _ state: @autoclosure () -> String,
    file: StaticString = #fileID,
    line: UInt = #line
) -> Never {
    fatalError(state(), file: file, line: line)
}
