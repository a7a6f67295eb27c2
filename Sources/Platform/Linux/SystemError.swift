// SPDX-License-Identifier: Apache-2.0

public import SystemPackage

/// A failed system call. It prints as `bind 10.0.0.1:7377: Address already in use`.
public struct SystemError: Error, Equatable, Sendable, CustomStringConvertible {
    public var operation: String

    /// The path or address; may be empty.
    public var subject: String

    public var errno: Errno

    public init(_ operation: String, _ subject: String, _ errno: Errno) {
        self.operation = operation
        self.subject = subject
        self.errno = errno
    }

    /// Operations for which callers give specific advice. All others only appear in messages.
    package static let bind = "bind"
    package static let connect = "connect"
    package static let makeDirectory = "mkdir"

    public var description: String {
        subject.isEmpty ? "\(operation): \(errno)" : "\(operation) \(subject): \(errno)"
    }
}

/// Returns the result of a CLinux function, or throws if it is a negative errno.
@discardableResult
func checked<Number: SignedInteger>(
    _ result: Number,
    _ operation: String,
    _ subject: @autoclosure () -> String = ""
) throws(SystemError) -> Number {
    guard result < 0 else { return result }
    throw SystemError(operation, subject(), Errno(rawValue: Int32(-result)))
}

/// Calls swift-system, and adds the operation and its subject to the errno that it throws.
func checked<Value>(
    _ operation: String,
    _ subject: @autoclosure () -> String = "",
    calling call: () throws -> Value
) throws(SystemError) -> Value {
    do { return try call() } catch {
        throw SystemError(operation, subject(), error as? Errno ?? .ioError)
    }
}
