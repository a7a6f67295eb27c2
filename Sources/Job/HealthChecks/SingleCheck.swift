// SPDX-License-Identifier: Apache-2.0

package import Config
package import Control
package import ElectTypes
import Glibc
package import JobTypes
import Linux
import SystemPackage

/// The result of one test of a condition, for `electctl check --once`.
package struct SingleCheck {
    package let condition: ReadySettings.Condition
    /// The user that runs the command; nil for the user of this process.
    package let user: String?
    package private(set) var time = TimeSpan.zero
    /// Nil if the test has passed.
    package private(set) var failure: String?
    /// The end of standard output and standard error.
    package private(set) var output: [UInt8] = []

    private static let outputLimit = 4096

    /// Tests each condition in turn, in the same way as `Checker`.
    package static func runAll(
        of configuration: Configuration,
        show: (SingleCheck) -> Void
    ) throws(Failure) {
        let user = try configuration.userOfChecks()
        for condition in configuration.ready.checks {
            var single = SingleCheck(
                condition: condition,
                user: condition.kind == .command ? user : nil
            )
            let isComplete: Bool
            do { isComplete = try single.run(configuration.ready) } catch {
                throw Failure(.failure, error.description)
            }
            guard isComplete else { throw Failure(.failure, "a signal has ended the checks") }
            show(single)
        }
    }

    /// Runs the test once. Returns false if a signal has interrupted it.
    private mutating func run(_ settings: ReadySettings) throws(SystemError) -> Bool {
        let signals = try prepareForChecks()
        let pipe = try Launch.pipe()
        defer { for end in [pipe.read, pipe.write] { try? end.close() } }
        let check = Check(condition, settings, units: nil)
        check.user = user
        check.output = pipe.write.rawValue
        check.settings.failures = 1
        defer { check.kill() }
        let began = Instant.now()
        check.advance(at: began)
        // A killed command has a second to end.
        var limit = Instant.never
        while true {
            if check.report != nil, limit == .never {
                time = .now() - began
                limit = .now() + .seconds(1)
            }
            let hasMore = read(pipe.read)
            if limit <= .now() || !check.isTesting && !hasMore { break }
            if check.isTesting {
                let due = check.report == nil ? check.due : limit
                waitForInput(
                    at: [signals.descriptor.rawValue, pipe.read.rawValue],
                    timeout: due - .now()
                )
            }
            while let number = try signals.next() { if number != SIGCHLD { return false } }
            while let change = try? Children.next() { check.handle(change) }
            if check.report == nil { check.advance(at: .now()) }
        }
        failure = check.report?.reason
        return true
    }

    /// Returns false if the pipe is empty.
    private mutating func read(_ pipe: FileDescriptor) -> Bool {
        guard pipe.isReadable(), let chunk = try? pipe.read(upTo: 1 << 16) else { return false }
        output = Array((output + chunk).suffix(Self.outputLimit))
        return !chunk.isEmpty
    }
}
