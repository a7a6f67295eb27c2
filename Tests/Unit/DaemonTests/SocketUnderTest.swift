// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import FakeElectd
import Glibc
import JobRules
import JobTypes
import Linux
import SystemPackage
import Testing

@testable import Daemon

/// A control server without a daemon: the test provides the answers, and runs each turn
/// of the loop.
final class SocketUnderTest: ControlHost {
    private let temporary: TemporaryDirectory
    private let poller: Poller
    private(set) var control: ControlServer?

    /// The answer to GetLeader.
    var answer = FakeElectd.Samples.answer()
    /// The commands that were forwarded.
    private(set) var commands: [Command] = []
    private(set) var lastForce = false
    private(set) var wasPatient = false
    private(set) var abandoned: [RequestID] = []
    /// The replica's answer to a command that is abandoned; nil if it gives none.
    var outcomeSoFar: Outcome? = .noLeader
    private(set) var lastID = RequestID(0)
    var sequence: UInt64 = 12
    /// Whether this host is about to give up leadership.
    var handsOver = false
    var jobControl = JobControl(holdLimit: .seconds(5))
    var publishedAt = Instant.now()
    /// The time that `jobControl` sees, so that no limit passes on a slow machine; nil for the real clock.
    var jobClock: Instant?
    var unitsMayRun = false
    var hasFailedDemotion = false
    private(set) var aborts = 0
    private(set) var hasStopped = false

    /// Takes steps of `jobControl`, as the daemon does at the end of each turn.
    func stepJobControl(at time: Instant? = nil) {
        let now = time ?? jobClock ?? .now()
        var facts = JobControl.Facts()
        facts.election.handsOver = handsOver
        if unitsMayRun {
            facts.files.units = .stopping(["a"], undemoted: hasFailedDemotion ? ["a"] : [])
        }
        if answer.role == .leader {
            let end = Instant(answer.validUntil)
            facts.leadership = .here(
                .init(epoch: answer.epoch, writtenAt: publishedAt, validUntil: end)
            )
        }
        let effects = jobControl.step(facts, at: now)
        for effect in effects {
            switch effect {
            case .reply(let news, let token): control?.reply(news, to: token)
            case .warn(let text) where text.contains("did not let go"): overdue += 1
            case .ask(.update(let job)) where job.isHeld != heldWords.last ?? false:
                heldWords.append(job.isHeld)
            case .ask(.abort):
                aborts = aborts + 1
                handsOver = false
            case .ask(.stop): hasStopped = true
            default: break
            }
        }
        if !effects.isEmpty { stepJobControl(at: now) }
    }

    /// How many programs did not let go in time.
    private(set) var overdue = 0
    /// The changes of `isHeld` that the replica would receive.
    private(set) var heldWords: [Bool] = []
    private(set) var warnings: [String] = []

    var path: String { "\(temporary.path)/electd.sock" }

    /// Whether callers may change things.
    var mayChange: Bool

    /// The user of new callers.
    var user: UInt32 = 1_000

    init(mayChange: Bool = true) throws {
        self.mayChange = mayChange
        temporary = try TemporaryDirectory()
        poller = try Poller()
        control = ControlServer(
            listener: try UnixListener(path: "\(temporary.path)/electd.sock"),
            mayChange: { [unowned self] _ in self.mayChange },
            userOf: { [unowned self] _ in self.user },
            host: self,
            poller: poller
        )
        try control?.start()
    }

    /// Ends a test that would otherwise hang.
    private struct ServerNeverRests: Error {}

    /// Runs turns of the loop until nothing is left to do.
    func settle() throws {
        var turns = 0
        while try turn() {
            turns += 1
            if turns == 100_000 { throw ServerNeverRests() }
        }
    }

    /// One turn of the loop. Returns whether there was anything to do.
    @discardableResult
    func turn() throws -> Bool {
        let ready = try poller.wait(timeout: .zero)
        guard !ready.isEmpty || control?.hasUnfinishedCalls ?? false else { return false }
        control?.beginTurn()
        for one in ready { control?.handle(one) }
        stepJobControl()
        return true
    }

    func connect() throws -> Caller { try Caller(path, self) }

    func leader(at now: Instant) -> LeaderReply { answer }

    func leaderBytes(at now: Instant) -> [UInt8] { answer.reply() }

    /// Why this host is unsure; nil for what the sample says.
    var reason: (cause: String, text: String)?

    /// How long it takes to make a status.
    var statusTakes = TimeSpan.zero
    private(set) var statusCalls = 0

    func status(at now: Instant) -> Status {
        statusCalls += 1
        let end = Instant.now() + statusTakes
        while .now() < end {}
        var status = FakeElectd.Samples.status(answer, sequence: sequence)
        if let reason { (status.cause, status.text) = reason }
        return status
    }

    func makeRequestID() -> RequestID {
        lastID = RequestID(lastID.number + 1)
        return lastID
    }

    func ask(_ request: LocalRequest) {
        switch request {
        case .command(let ask, let retriesIfPostponed):
            commands.append(ask.command)
            lastForce = ask.force
            wasPatient = retriesIfPostponed
        case .abandon(let id):
            abandoned.append(id)
            if let outcomeSoFar { control?.answered(id, outcomeSoFar) }
        default: Issue.record("the socket asks for \(request)")
        }
    }

    func warn(_ text: String) { warnings.append(text) }

    let name = "db1"

    func historyBytes(limit: Int) -> [UInt8] {
        HistoryReply(entries: Array(FakeElectd.Samples.history.suffix(limit))).reply()
    }

    func members(at now: Instant) -> MembersReply { FakeElectd.Samples.members }

    func timing(at now: Instant) -> TimingReply { FakeElectd.Samples.timing }

    func metrics(at now: Instant) -> String { "electd_epoch 8\n" }

    /// The cluster keys of RotateKey.
    private(set) var clusterKeys: [[UInt8]] = []

    func rotateKey(_ asked: RotateKey) -> RotateKeyReply {
        clusterKeys.append(asked.key)
        return RotateKeyReply(isChange: true, without: ["db3"])
    }

    func beginMeasuring(at now: Instant) -> Instant { now + .milliseconds(20) }

    func measured(at now: Instant) -> MeasureReply {
        MeasureReply(hosts: [MeasuredHost(name: name, answered: true)])
    }
}

/// A program at the socket.
final class Caller {
    private let stream: UnixStream
    private let server: SocketUnderTest
    private var splitter = FrameSplitter(limit: FrameSplitter.replyLimit)
    private(set) var isClosed = false

    init(_ path: String, _ server: SocketUnderTest) throws {
        stream = try UnixStream.connect(path)
        self.server = server
    }

    /// Sends as many bytes as there is room for, and then runs the server. Returns their number.
    @discardableResult
    func send(_ bytes: [UInt8], settling: Bool = true) throws -> Int {
        var done = 0
        while done < bytes.count, case .bytes(let count) = stream.send(bytes, from: done) {
            done += count
        }
        if settling { try server.settle() }
        return done
    }

    func send(_ text: String) throws { try send(Array(text.utf8)) }

    func send(_ call: Call) throws { try send(call.bytes()) }

    /// Closes both directions, as when its process has ended.
    func close() { _ = shutdown(stream.descriptor.rawValue, Int32(SHUT_RDWR)) }

    /// Sends bytes, and disconnects before the server runs.
    func sendAndGo(_ bytes: [UInt8]) throws {
        _ = stream.send(bytes)
        close()
        try server.settle()
    }

    func finishSending() throws {
        shutdown(stream.descriptor.rawValue, Int32(SHUT_WR))
        try server.settle()
    }

    /// The replies that have arrived. Reading them makes room for more.
    func replies(settling: Bool = true) throws -> [String] {
        var replies: [String] = []
        if settling { try server.settle() }
        var chunk = [UInt8](repeating: 0, count: 65_536)
        reading: while true {
            switch stream.receive(into: &chunk) {
            case .bytes(let count): splitter.append(chunk[..<count])
            case .closed:
                isClosed = true
                break reading
            case .wouldBlock:
                break reading
            }
            if settling { try server.settle() }
        }
        while let reply = try splitter.next() {
            replies.append(String(decoding: reply, as: UTF8.self))
        }
        return replies
    }
}
