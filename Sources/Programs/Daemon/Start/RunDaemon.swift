// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Control
internal import Election
internal import Glibc
internal import Linux
internal import SystemPackage
internal import Systemd

public struct Options: Sendable {
    public var configuration: String?
    public var stateDirectory: String?
    public var runtimeDirectory: String?
    public var checksOnly: Bool

    public init(
        configuration: String?,
        stateDirectory: String?,
        runtimeDirectory: String?,
        checksOnly: Bool
    ) {
        self.configuration = configuration
        self.stateDirectory = stateDirectory
        self.runtimeDirectory = runtimeDirectory
        self.checksOnly = checksOnly
    }
}

public struct RunEnvironment: Sendable {
    public var credentialsDirectory: String?
    public var hasJournal: Bool
    /// The boot ID that other programs of this machine read, 16 bytes; nil if this process reads
    /// the same one. See ELECTD_BOOT_ID in electd(8).
    public var bootID: [UInt8]?

    public init(credentialsDirectory: String?, hasJournal: Bool, bootID: [UInt8]? = nil) {
        self.credentialsDirectory = credentialsDirectory
        self.hasJournal = hasJournal
        self.bootID = bootID
    }
}

public func runDaemon(_ options: Options, in environment: RunEnvironment) -> Int32 {
    let began = Instant.now()
    // Otherwise a message on standard error could be written into the record.
    reserveStandardStreams()
    do throws(StartupError) {
        let configuration = try Configuration(options)
        // Only a service waits. If a person starts electd, it fails at once with the reason.
        if Notifier().isSupervised, !options.checksOnly,
            let missing = Prerequisite(
                missingFor: configuration,
                credentialsDirectory: environment.credentialsDirectory
            )
        {
            try Startup(options, environment, configuration).wait(for: missing)
            return ExitCode.success.rawValue
        }
        let settings = try RunSettings(configuration, environment)
        if options.checksOnly {
            try configuration.requireUser()
            var journal = JournalLines(environment)
            for line in configuration.absentAddresses { journal.log(.warning, line) }
            return ExitCode.success.rawValue
        }
        let end = try run(Startup(options, environment, configuration), settings)
        guard end.exit == .failure, !end.wasAskedFor else { return end.exit.rawValue }
        return RestartDelay.wait("electd has failed; see 'journalctl -u electd'", since: began)
            .rawValue
    } catch {
        var journal = JournalLines(environment)
        journal.log(.error, error.message)
        guard case .failed(let message) = error else { return error.exitCode.rawValue }
        return RestartDelay.wait(message, since: began).rawValue
    }
}

/// One run. When this returns, the lock and the sockets are closed.
private func run(
    _ startup: Startup,
    _ settings: RunSettings
) throws(StartupError) -> (exit: ExitCode, wasAskedFor: Bool) {
    var startup = startup
    let server = try startup.open(settings)
    do throws(SystemError) {
        return (try server.run(), server.wasAskedToExit)
    } catch {
        throw .refused(error, "the event loop has failed")
    }
}

// systemd restarts electd at once, so that a crash costs no lease, but gives up after 20 starts in
// a minute (`StartLimitBurst=`). After a failure that may pass, such as a used port or a full disk,
// electd must keep trying. So a process that fails lasts at least four seconds, and only crashes
// reach the limit:
//
//      start ── fails ············ ends ── start ── leads ─ its disk fails ······ ends ── start
//      0                            4 s  0                1 s                      4 s
//
// `RestartSteps=` (systemd 254) would also delay restarts after crashes, and it counts restarts of
// long ago.

enum RestartDelay {
    /// How long a process that fails lasts. This allows 15 starts in a minute.
    static let minimumLifetime = Span.seconds(4)

    static func remainingDelay(since began: Instant, at now: Instant) -> Span {
        let end = began + minimumLifetime
        return end > now ? end - now : .zero
    }

    /// Returns success if a signal asked the process to stop meanwhile.
    static func wait(
        _ message: String,
        since began: Instant,
        _ notifier: Notifier = Notifier()
    ) -> ExitCode {
        let delay = remainingDelay(since: began, at: .now())
        guard notifier.isSupervised, delay > .zero else { return .failure }
        // `STOPPING=1` also turns off the watchdog.
        notifier.notify("STATUS=\(message.printable)", "STOPPING=1")
        do throws(SystemError) {
            let signals = try SignalSource(Server.signalNumbers)
            var poller = try Poller()
            try poller.add(signals.descriptor, .readable, token: Token.signals)
            _ = try poller.wait(timeout: delay)
            // SIGHUP: the configuration has changed, so let systemd restart the daemon now.
            return switch try signals.next() {
            case nil, SIGHUP: .failure
            default: .success
            }
        } catch {
            return .failure
        }
    }
}

/// Why the daemon cannot start or continue. A restart helps only after `failed`.
enum StartupError: Error, Equatable {
    case configuration(String)
    case removed(String)
    case failed(String)

    var exitCode: ExitCode {
        switch self {
        case .configuration: .configuration
        case .removed: .removed
        case .failed: .failure
        }
    }

    var message: String {
        switch self {
        case .configuration(let text), .removed(let text), .failed(let text): text
        }
    }
}

extension StartupError {
    /// - Parameter what: the consequence; empty if the error says enough.
    static func refused(_ error: SystemError, _ consequence: String = "") -> StartupError {
        let message = consequence.isEmpty ? "\(error)" : "\(error): \(consequence)"
        return .failed(error.remedy.map { "\(message); \($0)" } ?? message)
    }
}

extension SystemError {
    fileprivate var remedy: String? {
        switch (operation, errno) {
        case (SystemError.bind, .addressInUse): "another program has that port, see 'ss -lunp'"
        case (SystemError.bind, .addressNotAvailable): "this host has no such address, see Listen="
        case (SystemError.bind, .operationNotSupportedByDevice):
            "this host has no such interface, or not yet, see Listen="
        case (SystemError.bind, .permissionDenied): "take a port above 1023"
        case (_, .permissionDenied), (_, .notPermitted):
            "it must belong to the user that electd runs as"
        case (SystemError.makeDirectory, .noSuchFileOrDirectory):
            "the directory above it must exist"
        case (_, .readOnlyFileSystem):
            "if the disk is writable, the sandbox of the service forbids it: run 'systemctl edit "
                + "electd' and add the lines '[Service]' and 'ReadWritePaths=\(directory)'"
        default: nil
        }
    }

    private var directory: String {
        operation == SystemError.makeDirectory
            ? subject : FilePath(subject).removingLastComponent().string
    }
}
