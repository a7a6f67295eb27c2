// SPDX-License-Identifier: Apache-2.0

@testable import ElectClient
import Linux
import Testing

@Suite("The messages of the library", .timeLimit(.minutes(1)))
struct ClientLogTests {
    @Test("a callback that blocks delays no writer, and gets the messages in order")
    func order() async throws {
        let gate = try WakeEvent(blocking: true)
        let lines = AsyncStream.makeStream(of: String.self)
        let log = ClientLog { message in
            if message == "0" { gate.clear() }
            lines.continuation.yield(message)
        }
        let messages = (0..<100).map { "\($0)" }
        for message in messages { log.write(message) }
        gate.signal()
        #expect(await lines.stream.prefix(100).reduce([]) { $0 + [$1] } == messages)
    }

    @Test("work that returns causes a warning, except in a shutdown", arguments: [false, true])
    func returned(isShuttingDown: Bool) async throws {
        let lines = AsyncStream.makeStream(of: String.self)
        let log = ClientLog { lines.continuation.yield($0) }
        let wakeup = try Wakeup(socket: "")
        if isShuttingDown { wakeup.cancel() }
        LeadOptions(program: "app", socket: "", onOverrun: nil, log: log)
            .reportReturn(unlessCancelled: wakeup)
        log.write("end")
        let first = await lines.stream.first { _ in true }
        #expect(first?.contains("has returned without being asked") == !isShuttingDown)
    }
}
