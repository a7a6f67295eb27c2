// SPDX-License-Identifier: Apache-2.0

package import Control
package import Linux
import Synchronization
import SystemPackage

/// Reads the status from the files that every user may read. `Clients/readers.json` specifies the
/// results. A query asks the socket unless the reading is certain, and makes do with the reading if
/// the socket is forbidden.
///
/// `status.json` has the details, but it can outlive its daemon, and is refreshed only a few times
/// in a lease. So it names a leader only as long as the lease page confirms that leadership.
///
/// The daemon's user can write anything into these files. They are therefore opened without
/// following links, with a limit on their size, and believed no more than a reply on the socket.
package struct PublicFiles {
    let socket: String

    /// The last status.json beside each socket. Only its bytes identify it, because inodes are reused.
    private static let parsedFiles = Mutex<[String: ParsedFile]>([:])
    private static let mostParsedFiles = 16

    package init(beside socket: String) { self.socket = socket }

    package var directory: String { "\(socket.lastIndex(of: "/").map { socket[...$0] } ?? "")." }

    /// Why the daemon has exited, if it has said so. Only the code is taken from the file, so its
    /// writer cannot make root read advice of its own.
    var absence: Problem? { (try? lastStatus())?.noLeaderCause?.absence }

    /// The contents of `status.json`, however old they are.
    package func lastStatus() throws(SystemError) -> Status {
        try readStatus(ownedBy: examineSocket().owner).status
    }

    /// The status, if the files are as good as a reply of the daemon; nil in every case of doubt.
    /// Its answer was valid just now, even if its own expiry time has passed.
    func currentStatus() -> Status? { certainFile(needsTimes: true)?.status }

    /// The same for a view, which usually needs only the lease page.
    func currentView() -> ClusterView? { certainFile(needsTimes: false)?.view }

    private func certainFile(needsTimes: Bool) -> ParsedFile? {
        guard let reading = try? read(needsTimes: needsTimes), reading.isCertain else { return nil }
        return reading.file
    }

    /// The status now, whose answer is `unsure` in every case of doubt.
    ///
    /// - Throws: what the socket would throw if the daemon has exited or the files are forbidden,
    ///   and `unsure` if they cannot be used for another reason.
    package func status() throws(ClientError) -> Status {
        let reading: Reading
        do { reading = try read(needsTimes: true) } catch { throw unusable(error) }
        if reading.hasExited { throw .unreachable(socket: socket, .connectionRefused) }
        return reading.status
    }

    /// Like `status()`, but `unsure` and without members after a failure of the daemon, when systemd
    /// has deleted `status.json`. It is for a single query, because a follower keeps the last members.
    func statusOrUnsure() throws(ClientError) -> Status {
        do { return try status() } catch {
            guard case .answered(.unsure(Self.missingStatus)) = error,
                let page = try? readPage(ownedBy: examineSocket().owner, with: nil).fields
            else { throw error }
            return Status(unsureBeside: page)
        }
    }

    // MARK: Reading

    private func read(needsTimes: Bool) throws(SystemError) -> Reading {
        let (owner, isUsualSocket) = try examineSocket()
        var revision: UInt64 = 0
        if !needsTimes {
            // A view with a leader needs none of the file's times, and only those change under the
            // same revision.
            let last: ParsedFile? = Self.parsedFiles.withLock { $0[socket] }
            let page: Page = try readPage(ownedBy: owner, with: last?.copier)
            revision = page.statusRevision
            if let last, last.view.leader != nil, revision != 0, revision == last.revision {
                // systemd deletes the file when electd has failed.
                _ = try open(.status, ownedBy: owner)
                let reading = Reading(file: last, page: page, isUsualSocket: isUsualSocket)
                if reading.isCertain { return reading }
            }
        }
        // The daemon writes the page first. In this order, the page is never older than the file.
        let file: ParsedFile = try readStatus(ownedBy: owner, revision: revision)
        let page: Page = try readPage(ownedBy: owner, with: file.copier)
        return Reading(file: file, page: page, isUsualSocket: isUsualSocket)
    }

    /// Who must own the files, and whether the socket is the one that electd makes beside them.
    ///
    /// Without the check of the owner, anybody could plant files beside a forwarded socket. A missing
    /// socket, as during a restart, rules out no owner, because whoever could plant the files could
    /// then make the socket too.
    private func examineSocket() throws(SystemError) -> (owner: UserID?, isUsual: Bool) {
        let entry: Stat
        do { entry = try FileSystem.status(of: socket, followingLink: false) } catch {
            if error.errno == .noSuchFileOrDirectory { return (nil, false) }
            throw error
        }
        if entry.type == .symbolicLink { return (try FileSystem.status(of: socket).userID, false) }
        let hasUsualName: Bool = socket == RuntimeFile.socket.path(beside: socket)
        return (entry.userID, entry.type == .socket && hasUsualName)
    }

    private func open(_ name: RuntimeFile, ownedBy owner: UserID?) throws(SystemError) -> File {
        try File.open(name.path(beside: socket), ownedBy: owner)
    }

    /// - Parameter revision: the one that the lease page had before this call, or 0 if it is unknown.
    private func readStatus(
        ownedBy owner: UserID?,
        revision: UInt64 = 0
    ) throws(SystemError) -> ParsedFile {
        let bytes = try open(.status, ownedBy: owner).contents(limit: FrameSplitter.replyLimit)
        let last: ParsedFile? = Self.parsedFiles.withLock { $0[socket] }
        guard var file = last?.bytes == bytes ? last : ParsedFile(bytes) else {
            throw SystemError("parse", RuntimeFile.status.path(beside: socket), .badMessage)
        }
        if revision != 0 { file.revision = revision }
        Self.parsedFiles.withLock { files in
            if files.count > Self.mostParsedFiles { files.removeAll() }
            files[socket] = file
        }
        return file
    }

    private func readPage(
        ownedBy owner: UserID?,
        with known: LeasePageCopier?
    ) throws(SystemError) -> Page {
        let file: File
        do { file = try open(.lease, ownedBy: owner) } catch {
            if error.errno == .noSuchFileOrDirectory { return Page() }
            throw error
        }
        guard let copier = known ?? (try? LeasePageCopier()) else { return Page() }
        let revision: UInt64 = (try? LeasePageCopier.statusRevision(file)) ?? 0
        let (fields, obstacle) = copier.read(file)
        return Page(fields: fields, obstacle: obstacle, statusRevision: revision)
    }

    // MARK: Errors

    fileprivate static var missingStatus: String {
        "electd has published no status.json, so it has failed or not started yet; if this lasts, "
            + "see \(command: "systemctl status electd")"
    }

    /// Waiting may cure even a wrong owner, because systemd's socket belongs to root for a moment.
    private func unusable(_ error: SystemError) -> ClientError {
        let errno: Errno = error.errno
        if errno == .noSuchFileOrDirectory { return .answered(.unsure(Self.missingStatus)) }
        let forbidden = ClientError.unreachable(socket: socket, .permissionDenied)
        if errno == .permissionDenied { return forbidden }
        let name = error.subject.split(separator: "/").last ?? ""
        let why = errno == .notPermitted ? "it belongs to another user than the socket" : "\(errno)"
        return .answered(.unsure("cannot use \(name) (\(why)), and \(forbidden)"))
    }
}

/// One version of `status.json`. A server asks at each request, so it is parsed only once.
private struct ParsedFile {
    let bytes: [UInt8]
    let status: Status
    private(set) var view = ClusterView()
    /// It is kept here, because making one reads several files of /proc.
    let copier: LeasePageCopier? = try? LeasePageCopier()
    /// The status revision that the lease page had before the file was read.
    var revision: UInt64 = 0

    init?(_ bytes: [UInt8]) {
        guard let status = Status(file: bytes) else { return nil }
        self.bytes = bytes
        self.status = status
        view.update(status)
    }
}

private struct Page {
    /// Nil if the page is missing, half written, or of another boot or clock.
    var fields: LeaseFields?
    var obstacle: Problem?
    var statusRevision: UInt64 = 0
}

/// Both files, and what follows from them.
private struct Reading {
    let file: ParsedFile
    let page: Page
    let isUsualSocket: Bool

    var hasExited: Bool { file.status.noLeaderCause?.absence != nil }

    /// Whether the files are as good as a reply of the daemon.
    var isCertain: Bool {
        isUsualSocket && page.fields?.decree == file.status.answer.decree
            && UInt64(.now()) < confirmedUntil
    }

    /// Until when the page confirms the file's answer; 0 if it does not.
    private var confirmedUntil: UInt64 {
        guard let page = page.fields else { return 0 }
        let answer: LeaderReply = file.status.answer
        if answer.role == .unsure {
            let agrees = page.answer == .unsure && !hasExited && file.status.isFromDaemon(of: page)
            return agrees ? file.status.refreshBy ?? 0 : 0
        }
        guard file.status.hasLeadership(of: page) else { return 0 }
        // A file of an earlier decree is about to be replaced. Do not extend it, or a daemon that
        // cannot replace it would publish old labels forever.
        return min(page.validUntil, answer.decree == page.decree ? .max : answer.validUntil)
    }

    /// The status now, whose answer is `unsure` in every case of doubt.
    var status: Status {
        var status: Status = file.status
        if !status.isFromDaemon(of: page.fields) { status.membersUntil = 0 }
        guard status.answer.role != .unsure else {
            // Only a page shows that the daemon has the same clock.
            if page.fields != nil, status.refreshBy ?? .max <= UInt64(.now()) {
                status.withdraw(because: .silent)
            }
            return status
        }
        if let obstacle = page.obstacle {
            // The daemon may well be healthy, so replace the usual explanation.
            status.withdraw(because: .silent)
            status.text = obstacle.text
            status.diagnosis = Diagnosis(obstacle)
        } else {
            status.answer.validUntil = confirmedUntil
        }
        return status.withdrawnIfExpired()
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
