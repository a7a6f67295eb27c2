// SPDX-License-Identifier: Apache-2.0

package import Control
package import Linux
import SystemPackage

/// Reads the status from the files that every user may read, for when the socket cannot be used.
///
/// `status.json` has the details, but it can outlive its daemon, and is refreshed only a few times
/// in a lease. So it names a leader only as long as the lease page confirms that leadership.
///
/// The daemon's user can write anything into these files. They are therefore opened through
/// `Directory`, with a limit on their size, and believed no more than a reply on the socket.
package struct PublicFiles {
    let socket: String

    package init(beside socket: String) { self.socket = socket }

    package var directory: String { "\(socket.lastIndex(of: "/").map { socket[...$0] } ?? "")." }

    /// Why the daemon has exited, if it has said so. Only the code is taken from the file, so its
    /// writer cannot make root read advice of its own.
    var absence: Problem? { (try? lastStatus())?.noLeaderCause?.absence }

    /// The contents of `status.json`, however old they are.
    package func lastStatus() throws(SystemError) -> Status {
        let name = RuntimeFile.status.rawValue
        let bytes = try Directory.open(directory).contents(name, limit: FrameSplitter.replyLimit)
        guard let status = Status(file: bytes) else {
            throw SystemError("parse", name, .badMessage)
        }
        return status
    }

    /// The status now, whose answer is `unsure` in every case of doubt.
    ///
    /// - Throws: what the socket would throw if the daemon has exited or the files are forbidden,
    ///   and `unsure` if they cannot be read for another reason.
    package func status() throws(ClientError) -> Status {
        // The daemon writes the page first. In this order, the page is never older than the file.
        var status: Status
        do { status = try lastStatus() } catch { throw unreadable("status.json", error.errno) }
        if status.noLeaderCause?.absence != nil {
            throw .unreachable(socket: socket, .connectionRefused)
        }
        let (page, obstacle) = try trustedPage()
        if !status.isFromDaemon(of: page) { status.membersUntil = 0 }
        guard status.answer.role != .unsure else {
            // Only a page shows that the daemon has the same clock.
            if page != nil, status.refreshBy ?? .max <= UInt64(.now()) {
                status.withdraw(because: .silent)
            }
            return status
        }
        if let obstacle {
            // The daemon may well be healthy, so replace the usual explanation.
            status.withdraw(because: .silent)
            status.text = obstacle.text
            status.diagnosis = Diagnosis(obstacle)
        } else if let page, status.hasLeadership(of: page) {
            // A file of an earlier decree is about to be replaced. Do not extend it, or a daemon
            // that cannot replace it would publish old labels forever.
            let isNewest = status.answer.decree == page.decree
            status.answer.validUntil = min(
                page.validUntil,
                isNewest ? .max : status.answer.validUntil
            )
        } else {
            status.answer.validUntil = 0
        }
        return status.withdrawnIfExpired()
    }

    /// Like `status()`, but `unsure` and without members after a failure of the daemon, when systemd
    /// has deleted `status.json`. It is for a single query, because a follower keeps the last members.
    func statusOrUnsure() throws(ClientError) -> Status {
        do { return try status() } catch {
            guard case .answered(.unsure(Self.missingStatus)) = error,
                let page = try trustedPage().fields
            else { throw error }
            return Status(unsureBeside: page)
        }
    }

    /// The lease page; nil if it is missing, half written, or of another boot or clock.
    private func trustedPage() throws(ClientError) -> (fields: LeaseFields?, obstacle: Problem?) {
        do throws(SystemError) {
            let file = try LeasePageReader.openFile(RuntimeFile.lease.path(beside: socket))
            return try LeasePageCopier().read(file)
        } catch {
            if error.errno == .permissionDenied { throw unreadable("lease", error.errno) }
            return (nil, nil)
        }
    }

    fileprivate static var missingStatus: String {
        "electd has published no status.json, so it has failed or not started yet; if this lasts, "
            + "see \(command: "systemctl status electd")"
    }

    private func unreadable(_ name: String, _ errno: Errno) -> ClientError {
        if errno == .noSuchFileOrDirectory { return .answered(.unsure(Self.missingStatus)) }
        let forbidden = ClientError.unreachable(socket: socket, .permissionDenied)
        if errno == .permissionDenied { return forbidden }
        return .answered(.unsure("cannot use \(name) (\(errno)), and \(forbidden)"))
    }
}

extension Status {
    fileprivate init(unsureBeside page: LeaseFields) {
        self.init(
            version: "",
            cluster: "",
            clusterID: "",
            selfName: page.selfName,
            answer: LeaderReply(
                role: .unsure,
                epoch: page.epoch,
                decree: page.decree,
                bootID: "",
                validUntil: 0
            ),
            sequence: 0,
            since: "",
            sinceBoottime: 0,
            quorum: Quorum(needed: 0, reachable: 0, voters: 0),
            members: [],
            cause: NoLeaderCause.silent.rawValue,
            text: PublicFiles.missingStatus
        )
    }

    var isExpired: Bool { answer.role != answer.role(at: UInt64(.now())) }

    /// This status, but `unsure` if its answer has expired.
    func withdrawnIfExpired() -> Status {
        guard isExpired else { return self }
        var status = self
        if answer.validUntil > 0 {
            let age = Instant.now() - Instant(answer.validUntil)
            status.since = timestamp(unixSeconds: WallClock.seconds - Int(age.wholeSeconds))
            status.sinceBoottime = answer.validUntil
        }
        status.withdraw(because: .silent)
        return status
    }

    /// Whether the same member has written both files, in the same boot.
    func isFromDaemon(of page: LeaseFields?) -> Bool {
        guard let page else { return false }
        // The cluster's ID has the same form as the boot's.
        return selfName == page.selfName && BootClock.bootID(answer.bootID) == page.bootID
            && BootClock.bootID(clusterID) == page.clusterID
    }

    func hasLeadership(of page: LeaseFields) -> Bool {
        isFromDaemon(of: page) && page.answer == (answer.role == .leader ? .leader : .follower)
            && answer.epoch == page.epoch && answer.leader == page.leader
            && HostName.isValid(page.leader.utf8)
    }
}

extension Electd {
    /// Asks electd for the status, or reads its public files if the socket is forbidden.
    ///
    /// A lost connection is tried once more, because systemd keeps the listening socket open while
    /// the daemon restarts.
    static func status(at socket: String, timeout: Duration) throws(ClientError) -> Status {
        do throws(ClientError) {
            var electd = try Electd(socket: socket, timeout: timeout)
            do throws(ClientError) { return try electd.status() } catch .disconnected {
                return try electd.status()
            }
        } catch  where error.isForbidden {
            return try PublicFiles(beside: socket).statusOrUnsure()
        }
    }
}
