// SPDX-License-Identifier: Apache-2.0

public import Testing

/// Keeps the tests that start programs apart from those that check the effect of a close(2).
///
/// Tests run side by side in one process. Between fork and exec, a child has a copy of every
/// descriptor of that process, and so keeps the sockets and locks of other tests open. Tests of the
/// same kind still run in parallel.
public enum ForkIsolation: TestTrait, SuiteTrait, TestScoping {
    case forking, closing

    private static let gate = Gate()

    public var isRecursive: Bool { true }

    public func provideScope(
        for test: Test,
        testCase: Test.Case?,
        performing function: @Sendable () async throws -> Void
    ) async throws {
        await Self.gate.enter(as: self)
        do {
            try await function()
        } catch {
            await Self.gate.leave()
            throw error
        }
        await Self.gate.leave()
    }
}

extension Trait where Self == ForkIsolation {
    /// For tests that start a program, or that use `#expect(processExitsWith:)`.
    public static var startsProcesses: Self { .forking }

    /// For tests that expect a closed descriptor to free its connection, address or lock at once.
    /// No test may have both traits, because it would wait for itself.
    public static var closesDescriptors: Self { .closing }
}

/// Admits any number of tests, but only of one kind at a time.
private actor Gate {
    private var running: [ForkIsolation] = []
    private var waiting: [CheckedContinuation<Void, Never>] = []

    func enter(as kind: ForkIsolation) async {
        while let present = running.first, present != kind {
            await withCheckedContinuation { waiting.append($0) }
        }
        running.append(kind)
    }

    func leave() {
        running.removeLast()
        guard running.isEmpty else { return }
        for test in waiting { test.resume() }
        waiting = []
    }
}
