// SPDX-License-Identifier: Apache-2.0

import Synchronization
import Testing

/// Prints what the programs of a test wrote to standard error, if that test fails.
///
/// All tests share one list of logs, so the suite must be serialized.
struct FailureLogs: SuiteTrait, TestTrait, TestScoping {
    private static let logs = Mutex<[String]>([])
    private static let hasFailed = Atomic(false)

    /// A failed `#expect` throws nothing, so the suite needs this trait as well.
    static let noticingIssues = IssueHandlingTrait.filterIssues { _ in
        hasFailed.store(true, ordering: .relaxed)
        return true
    }

    var isRecursive: Bool { true }

    /// Keeps the last lines of a program until the end of the test.
    static func keep(_ log: String, of command: String) {
        let lines = log.split(separator: "\n").suffix(60).joined(separator: "\n")
        if !lines.isEmpty { logs.withLock { $0.append("log of \(command):\n\(lines)") } }
    }

    func provideScope(
        for test: Test,
        testCase: Test.Case?,
        performing function: @Sendable () async throws -> Void
    ) async throws {
        Self.logs.withLock { $0 = [] }
        Self.hasFailed.store(false, ordering: .relaxed)
        do { try await function() } catch {
            printLogs(of: test)
            throw error
        }
        if Self.hasFailed.load(ordering: .relaxed) { printLogs(of: test) }
    }

    private func printLogs(of test: Test) {
        for log in Self.logs.withLock({ $0 }) { print("\(test.name), \(log)") }
    }
}
