// SPDX-License-Identifier: Apache-2.0

// The probe of lead_probes.py in Swift.

import Dispatch
import ElectClient
import Glibc

func log(_ line: String) { write(STDOUT_FILENO, line + "\n", line.utf8.count + 1) }

let call = Task.detached {
    var report: (@Sendable (UInt64) -> Void)?
    if getenv("PROBE_CALLBACK") != nil { report = { log("overrun \($0)") } }
    let suffix: String = getenv("PROBE_SUFFIX").map { String(cString: $0) } ?? ""
    try await Electd.lead(program: "app-Swift" + suffix, onOverrun: report) { epoch in
        log("working under epoch \(epoch)")
        try? await Task.sleep(for: .seconds(3600))
        if getenv("PROBE_WAITS") != nil {
            log("stopping")
            _ = readLine()
        }
        log("stopped")
    }
}
signal(SIGTERM, SIG_IGN)
let termination = DispatchSource.makeSignalSource(signal: SIGTERM, queue: .main)
termination.setEventHandler { call.cancel() }
termination.activate()

do {
    try await call.value
} catch let error as ClientError {
    log("\(error)")
    exit(1)
} catch is CancellationError {
    exit(0)
}
