// SPDX-License-Identifier: Apache-2.0

// The job of trial.py. client_rows.py appends the example of the guide as the function `example`.

import ElectClient
import Foundation

struct JobError: Error {
    let message = "the job has failed"
}

struct Job {
    let epoch: UInt64
    private let variables = ProcessInfo.processInfo.environment

    func run() async throws {
        while !Task.isCancelled {
            if take("fail") { throw JobError() }
            if take("return") { return }
            // This blocks a cooperative thread, which must not delay the exit.
            if take("ignore") { keepNoting("ignores", seconds: 3600) }
            if take("step") { await recordInThread("steps", seconds: 1) }
            note("works")
            try? await Task.sleep(for: .milliseconds(50))
        }
        await recordInThread("stops", seconds: Double(variable("JOB_STOP")) ?? 0)
        note("ended")
    }

    private func variable(_ name: String) -> String { variables[name] ?? "" }

    private func take(_ order: String) -> Bool { unlink("\(variable("JOB_ORDERS"))/\(order)") == 0 }

    private func note(_ state: String) {
        let line =
            "\(Date().timeIntervalSince1970) \(variable("HOST")) \(epoch) \(state) \(getpid())\n"
        let log = open(variable("JOB_LOG"), O_WRONLY | O_APPEND)
        write(log, line, line.utf8.count)
        close(log)
    }

    private func keepNoting(_ state: String, seconds: Double) {
        let end = Date() + seconds
        while Date() < end {
            note(state)
            Thread.sleep(until: min(Date() + 0.05, end))
        }
    }

    private func recordInThread(_ state: String, seconds: Double) async {
        await withCheckedContinuation { step in
            Thread.detachNewThread {
                keepNoting(state, seconds: seconds)
                step.resume()
            }
        }
    }
}

do {
    try await example()
} catch {
    print(error)
    exit(1)
}
