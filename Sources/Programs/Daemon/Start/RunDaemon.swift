// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Linux
import SystemPackage
import Systemd

/// The command line of electd.
public struct Options: Sendable {
    public var configuration: String?
    public var stateDirectory: String?
    public var runtimeDirectory: String?
    public var checksOnly = false

    public init() {}
}

/// What the daemon takes from its environment variables.
struct RunEnvironment: Sendable {
    let credentialsDirectory: String? = ProcessEnvironment["CREDENTIALS_DIRECTORY"]
    let hasJournal = journalReadsStandardError()
    /// The boot ID that other programs of this machine read, 16 bytes; nil if this process reads
    /// the same one. See ELECTD_BOOT_ID in electd(8).
    let bootID: [UInt8]? = ProcessEnvironment["ELECTD_BOOT_ID"].flatMap { BootClock.bootID($0) }
}

/// Whether the journal reads standard error. $JOURNAL_STREAM must name this very stream, because
/// terminals of a desktop inherit the variable too (systemd.exec(5)).
private func journalReadsStandardError() -> Bool {
    guard let stream = ProcessEnvironment["JOURNAL_STREAM"],
        let status = try? FileDescriptor.standardError.stat()
    else { return false }
    return stream == "\(status.deviceID.rawValue):\(status.inode.rawValue)"
}

/// Runs the daemon until it stops, and returns its exit code.
public func runDaemon(_ options: Options) -> Int32 {
    let environment = RunEnvironment()
    let began = Instant.now()
    // If standard error is closed, the record file could get its descriptor and be overwritten by
    // log messages.
    reserveStandardStreams()
    // Each file gets an exact mode just after its creation. With a stricter mask, the socket or its
    // directory would refuse a waiting client until then.
    CurrentProcess.setUmask(0o002)
    do throws(Failure) {
        let configuration = try Configuration(options)
        let startup = Startup(
            options: options,
            environment: environment,
            configuration: configuration
        )
        // Only a service waits. If a person starts electd, it fails at once with the reason.
        if Notifier().isSupervised, !options.checksOnly,
            let missing = Prerequisite(
                missingFor: configuration,
                credentialsDirectory: environment.credentialsDirectory
            )
        {
            try startup.wait(for: missing)
            return ExitCode.success.rawValue
        }
        let settings = try RunSettings(configuration, environment)
        if options.checksOnly {
            try configuration.requireUser()
            if let problem = configuration.addressProblem {
                throw Failure(.configuration, problem.description)
            }
            var journal = JournalLines(environment)
            for line in configuration.absentAddresses + configuration.invalidUnitNames {
                journal.log(.warning, line)
            }
            return ExitCode.success.rawValue
        }
        let end = try run(startup, settings)
        guard end.exit == .failure, !end.wasAskedFor else { return end.exit.rawValue }
        return RestartDelay.wait(
            "electd has failed; see \(command: "journalctl -u electd")",
            since: began
        )
        .rawValue
    } catch {
        var journal = JournalLines(environment)
        journal.log(.error, error.message)
        if error.status == .removed { ServiceManager().exiting(because: error.message) }
        guard error.status == .failure else { return error.status.rawValue }
        return RestartDelay.wait(error.message, since: began).rawValue
    }
}

/// Runs the daemon until it ends. When this returns, the lock and the sockets are closed.
private func run(
    _ startup: Startup,
    _ settings: RunSettings
) throws(Failure) -> (exit: ExitCode, wasAskedFor: Bool) {
    var startup = startup
    let server = try startup.open(settings)
    return (try attempt(server.run(), else: "the event loop has failed"), server.wasAskedToExit)
}
