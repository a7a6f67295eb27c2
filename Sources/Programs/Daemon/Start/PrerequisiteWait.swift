// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Election
import JobRules
import Linux

/// Runs while a prerequisite is missing, and answers `unsure` on the socket. When something
/// changes, the process ends and the service manager starts it again: only a new process gets a new
/// key and sees new mounts.
final class PrerequisiteWait {
    private let missing: Prerequisite
    private let configuration: Configuration
    private let bootID: String
    private let since = Instant.now()
    private let sinceText = timestamp(unixSeconds: WallClock.seconds)
    private var control: ControlServer?
    /// Required by `ControlHost`. It is never stepped, because this host cannot lead yet.
    var jobControl = JobControl(holdLimit: .zero)

    static let interval = TimeSpan.milliseconds(500)
    /// How long to wait before exiting to try for the credential again. systemd passes credentials
    /// only to a new process, and nothing announces that one has become available.
    static let credentialTimeout = TimeSpan.seconds(5)

    init(for missing: Prerequisite, _ configuration: Configuration, bootID: String) {
        self.missing = missing
        self.configuration = configuration
        self.bootID = bootID
    }

    /// Serves the socket until a signal arrives, or `poll` no longer reports the same prerequisite.
    /// Meanwhile the status files in `runtime` give the same answer. Returns the log's last line.
    func run(
        _ signals: consuming SignalSource,
        _ listener: consuming UnixListener,
        runtime: borrowing Directory,
        poll: () -> Prerequisite?
    ) throws(SystemError) -> String {
        let poller = try Poller()
        let control = ControlServer(
            listener: listener,
            mayChange: { _ in true },
            host: self,
            poller: poller
        )
        self.control = control
        let manager = ServiceManager()
        try poller.add(signals.descriptor, .readable, token: PollToken.signals)
        try control.start()
        var files = StatusFile()
        try? files.write(status(at: .now()), in: runtime)
        manager.ready(status(at: .now()), at: .now())
        var pollAt = Instant.now() + Self.interval
        var lastLine = "exiting, so that the next start can try again"
        while true {
            let timeout = control.hasUnfinishedCalls ? TimeSpan.zero : pollAt - .now()
            let ready = try poller.wait(timeout: timeout)
            if try signals.next() != nil {
                lastLine = "exiting as requested"
                break
            }
            control.beginTurn()
            for event in ready where event.token >= PollToken.listener { control.handle(event) }
            control.expire(at: .now())
            if pollAt <= .now() {
                if poll() != missing || hasTimedOut { break }
                pollAt = .now() + Self.interval
                manager.recordTimerExpiry()
            }
            manager.finishTurn(at: .now())
        }
        try? files.write(status(at: .now()).last(because: .stopped), in: runtime)
        manager.stopping(within: .zero)
        control.closeAll()
        return lastLine
    }

    private var hasTimedOut: Bool {
        missing.needsNewProcess && since + Self.credentialTimeout <= .now()
    }
}

extension PrerequisiteWait: ControlHost {
    func leader(at now: Instant) -> LeaderReply {
        LeaderReply(role: .unsure, epoch: 0, decree: 0, bootID: bootID, validUntil: 0)
    }

    func leaderBytes(at now: Instant) -> [UInt8] { leader(at: now).reply() }

    func status(at now: Instant) -> Status {
        var status = Status(
            version: Release.version,
            cluster: configuration.clusterName,
            clusterID: "",
            selfName: name,
            answer: leader(at: now),
            sequence: sequence,
            since: sinceText,
            sinceBoottime: UInt64(since),
            quorum: Status.Quorum(needed: 0, reachable: 0, voters: 0),
            members: [],
            cause: NoLeaderCause.noDecree.rawValue,
            text: missing.message
        )
        status.membersUntil = 0
        status.prerequisite = missing.code
        status.job = JobStatus(nil, in: status)
        status.diagnosis = Diagnosis(missing.explanation.problem)
        return status
    }

    var name: String { configuration.nodeName }
    var sequence: UInt64 { 0 }

    func historyBytes(limit: Int) -> [UInt8] { HistoryReply(entries: []).reply() }

    func members(at now: Instant) -> MembersReply {
        var reply = MembersReply(decree: 0, members: [], announced: [])
        reply.membersUntil = 0
        return reply
    }

    func timing(at now: Instant) -> TimingReply {
        let settings = configuration.settings
        return TimingReply(
            lease: UInt64(settings.leaseMilliseconds),
            heartbeat: UInt64(settings.heartbeatMilliseconds),
            drift: UInt64(settings.driftPPM),
            measured: [],
            bounds: []
        )
    }

    func metrics(at now: Instant) -> String {
        var page = Exposition()
        page.addAnswer(status(at: now))
        return page.text
    }

    func beginMeasuring(at now: Instant) -> Instant { now }
    func measured(at now: Instant) -> MeasureReply { MeasureReply(hosts: []) }
    func rotateKey(_ asked: RotateKey) throws(ControlError) -> RotateKeyReply {
        throw .unsure("this electd is in no cluster yet: \(missing.message)")
    }

    func warn(_ text: String) {}
    func makeRequestID() -> RequestID { RequestID(0) }

    func ask(_ request: LocalRequest) {
        if case .command(let ask, _) = request { control?.answered(ask.id, .noLeader) }
    }
}
