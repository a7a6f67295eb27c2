// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Control
internal import Election
internal import JobRules
internal import Linux
internal import RecordFormat
internal import StateStore
internal import SystemPackage

/// Runs while a prerequisite is missing, and answers `unsure` on the socket. When something
/// changes, the process ends and the service manager starts it again: only a new process gets a new
/// key and sees new mounts.
final class WaitingRun {
    private let missing: Prerequisite
    private let configuration: Configuration
    private let bootID: String
    private let since = Instant.now()
    private let sinceText = timestamp(unixSeconds: WallClock.seconds)
    private var control: ControlServer?
    /// It takes no step, because this host cannot lead yet.
    var jobs = JobControl(holdLimit: .zero)

    static let interval = Span.milliseconds(500)
    /// How long to wait for a credential. Only a new process gets one, and nothing reports
    /// that it exists.
    static let credentialTimeout = Span.seconds(5)

    init(for missing: Prerequisite, _ configuration: Configuration, bootID: String) {
        self.missing = missing
        self.configuration = configuration
        self.bootID = bootID
    }

    /// Returns when another prerequisite or none is missing, or when a signal arrives.
    func run(
        _ signals: consuming SignalSource,
        _ listener: consuming UnixListener,
        poll: () -> Prerequisite?
    ) throws(SystemError) {
        let loop = try EventLoop()
        let control = ControlServer(
            listener: listener,
            mayChange: { _ in true },
            host: self,
            version: Release.version,
            loop: loop
        )
        self.control = control
        let manager = ServiceManager()
        try loop.add(signals.descriptor, .readable, token: Token.signals)
        try control.start()
        manager.ready(status(at: .now()), at: .now())
        var pollAt = Instant.now() + Self.interval
        while true {
            let ready = try loop.wait(timeout: control.hasUnfinishedCalls ? .zero : pollAt - .now())
            if try signals.next() != nil { break }
            control.beginTurn()
            for event in ready where event.token >= Token.listener { control.handle(event) }
            control.expire(at: .now())
            if pollAt <= .now() {
                if poll() != missing || hasTimedOut { break }
                pollAt = .now() + Self.interval
                manager.recordTimerExpiry()
            }
            manager.finishTurn(canStore: true, at: .now())
        }
        manager.stopping(within: .zero)
        control.closeAll()
    }

    private var hasTimedOut: Bool {
        if case .credential = missing { since + Self.credentialTimeout <= .now() } else { false }
    }
}

extension WaitingRun: ControlHost {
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
            cause: "no_decree",
            text: missing.message
        )
        status.membersUntil = 0
        status.prerequisite = missing.code
        status.job = JobStatus(nil, in: status)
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
        throw .unsure("this host is in no cluster yet: \(missing.message)")
    }

    func warn(_ text: String) {}
    func makeRequestID() -> RequestID { RequestID(0) }

    func ask(_ request: Election.Request) {
        if case .command(let ask, _) = request { control?.answered(ask.id, .noLeader) }
    }
}

/// A prerequisite of a start that may appear late in a boot.
///
/// If the service failed without it, an operator would have to restart electd. If the start
/// blocked, the boot would block too, perhaps together with the script that provides the
/// prerequisite. So the service waits.
enum Prerequisite: Equatable {
    case clusterKey(path: String)
    /// The service manager passes no cluster key, and electd may not read the file.
    case credential(path: String)
    /// A name for a new member: there is neither `Name=` nor a host name.
    case name
    /// The file system at `point` is not mounted, and the state directory below it is empty.
    case fileSystem(point: String, state: String)
    case membership(state: String)

    /// Returns nil if electd can start.
    init?(missingFor configuration: Configuration, credentialsDirectory: String?) {
        if !Self.hasKey(credentialsDirectory.map(ClusterKey.credentialPath)) {
            let path = configuration.clusterKeyPath
            do throws(SystemError) {
                guard try Self.isKey(path) else {
                    self = .clusterKey(path: path)
                    return
                }
            } catch {
                if error.errno == .permissionDenied {
                    self = .credential(path: path)
                    return
                }
            }
        }
        let state = configuration.stateDirectory
        guard Self.lacks([StateFile.identity, StateFile.record, Tombstone.name], in: state) else {
            return nil
        }
        if let point = MountPoint.missing(above: state) {
            self = .fileSystem(point: point, state: state)
        } else if configuration.join.isEmpty, Self.lacks([Self.lostIdentity], in: state) {
            self = .membership(state: state)
        } else if !configuration.hasOwnName {
            self = .name
        } else {
            return nil
        }
    }

    static func hasKey(_ credential: String?) -> Bool {
        credential.map { (try? isKey($0)) ?? true } ?? false
    }

    /// A file that is being copied may be shorter than a key.
    private static func isKey(_ path: String) throws(SystemError) -> Bool {
        do throws(SystemError) {
            let file = try File.open(path)
            return try file.size() >= (ClusterKey.length + 2) / 3 * 4
        } catch {
            if error.errno == .noSuchFileOrDirectory { return false }
            throw error
        }
    }

    /// A host with such a file was a member. The others find it at its address.
    private static let lostIdentity = StateFile.firstLostIdentity

    private static func lacks(_ names: [String], in path: String) -> Bool {
        do throws(SystemError) {
            let directory = try Directory.open(path)
            for name in names where try directory.contains(name) {
                return false
            }
            return true
        } catch {
            return error.errno == .noSuchFileOrDirectory
        }
    }

    /// As `prerequisite` in the status.
    var code: String {
        switch self {
        case .clusterKey: "cluster_key"
        case .credential: "credential"
        case .name: "name"
        case .fileSystem: "file_system"
        case .membership: "membership"
        }
    }

    var message: String {
        switch self {
        case .clusterKey(let path):
            "waiting for the cluster key \(path), which is missing or too short; next: run "
                + "'electctl create' on the first host and 'electctl join' on the others, or copy "
                + "the key from a member"
        case .credential(let path):
            "waiting for the service manager to pass the cluster key, since electd may not read "
                + "\(path); next: run 'systemctl edit electd' and add the lines '[Service]' and "
                + "'LoadCredential=cluster.key:\(path)'"
        case .name:
            "waiting for a host name; next: set one, or write Name= in [Node]"
        case .fileSystem(let point, let state):
            "waiting for the file system at \(point): \(state) is empty without it; next: mount it, "
                + "or remove its mount unit or line in /etc/fstab"
        case .membership(let state):
            "waiting for a cluster: this host has a key, but \(state) is empty; next: if it was a "
                + "member, mount its disk; otherwise run 'electctl join' with the token of a member, "
                + "or 'electctl leave' and 'electctl create' to found a cluster"
        }
    }
}
