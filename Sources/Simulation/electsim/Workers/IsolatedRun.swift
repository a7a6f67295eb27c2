// SPDX-License-Identifier: Apache-2.0

import Simulator

/// A run in a process of its own, so that its trace survives even if a failed assertion ends that process.
struct IsolatedRun {
    private(set) var trace: [TraceLine] = []
    /// True unless the worker reports that it has finished, and so also if it could not be started.
    private(set) var hasTrapped = true

    /// Starts `electsim replay` as a worker, and waits for it.
    init(_ plan: Plan) {
        let arguments = ["replay", "\(plan.seed)", "--as-worker"] + plan.arguments
        guard let worker = Worker(arguments: arguments, showsErrors: false) else { return }
        Worker.receiveAll(from: [worker]) { message in
            switch message {
            case .traceLine(let line): trace.append(line)
            case .finished: hasTrapped = false
            case .output, .summary: break
            }
        }
    }

    /// The worker's side: runs the world, and sends each line of its trace to the parent.
    static func serve(_ plan: Plan) {
        _ = Run(plan) { WorkerMessage.traceLine($0).sendToParent() }
        WorkerMessage.finished.sendToParent()
    }

    /// The trap as a failure that can be shrunk; nil if the run has reached its end.
    var trap: Shrinker.Failure? {
        guard hasTrapped else { return nil }
        // The time of the trap is not known here, so the shrinker will not shorten the fault phase.
        return Shrinker.Failure(
            cause: .trap,
            faults: trace.compactMap(\.fault),
            isAfterFaults: false
        )
    }
}
