// SPDX-License-Identifier: Apache-2.0

/// All problems of a configuration, so that one start shows every mistake.
public struct ConfigurationError: Error, Hashable, Sendable, CustomStringConvertible {
    public var problems: [ConfigurationProblem]
    /// The value of `Runtime=`, if that line is valid and differs from the default.
    package var runtimeDirectory: String?

    public init(problems: [ConfigurationProblem]) {
        precondition(!problems.isEmpty, "a configuration error without a problem")
        self.problems = problems
    }

    public init(file: String, _ message: String) {
        self.init(problems: [
            ConfigurationProblem(
                place: ConfigurationLocation(file: file, line: 0),
                message: message
            )
        ])
    }

    public var description: String {
        problems.map(\.description).joined(separator: "\n")
    }
}

/// One mistake in the configuration, and where it is.
public struct ConfigurationProblem: Hashable, Sendable, CustomStringConvertible {
    public var place: ConfigurationLocation
    public var message: String

    public var description: String { "\(place): \(message)" }
}

/// Where a key was set. It prints as `file:line`, which editors and terminals can open.
public struct ConfigurationLocation: Hashable, Sendable, CustomStringConvertible {
    public var file: String
    /// Counted from 1; 0 is the whole file.
    public var line: Int

    public var description: String { line == 0 ? file : "\(file):\(line)" }
}
