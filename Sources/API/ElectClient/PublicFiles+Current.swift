// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import Synchronization
import SystemPackage

/// The last status.json beside each socket. Only its bytes identify it, because inodes are reused.
private let parsedFiles = Mutex<[String: ParsedFile]>([:])
private let mostParsedFiles = 16

private struct ParsedFile {
    let bytes: [UInt8]
    let status: Status
    let view: ClusterView
    let copier: LeasePageCopier
    /// The status revision that the lease page had before the file was read.
    var revision: UInt64 = 0

    /// Whether this page shows that the status is as good as a reply of the daemon.
    func isConfirmed(by file: borrowing File) -> Bool {
        guard let page = copier.read(file).fields, status.answer.decree == page.decree else {
            return false
        }
        if status.answer.role == .unsure {
            let isRunning = page.answer == .unsure && status.noLeaderCause?.absence == nil
            let isFresh = UInt64(.now()) < status.refreshBy ?? 0
            return isRunning && isFresh && status.isFromDaemon(of: page)
        }
        return status.hasLeadership(of: page) && UInt64(.now()) < page.validUntil
    }
}

extension PublicFiles {
    /// The status, if the files are as good as a reply of the daemon; nil in every case of doubt.
    /// Its answer was valid just now, even if its own expiry time has passed.
    func currentStatus() -> Status? { (try? current(needsTimes: true))?.status }

    /// The same for a view, which usually needs only the lease page.
    func currentView() -> ClusterView? { (try? current(needsTimes: false))?.view }

    private func current(needsTimes: Bool) throws(SystemError) -> ParsedFile? {
        guard socket == RuntimeFile.socket.path(beside: socket) else { return nil }
        let entry = try FileSystem.status(of: socket, followingLink: false)
        guard entry.type == .socket else { return nil }
        // Without the check of the owner, anybody could plant files beside a forwarded socket.
        let page = try File.open(RuntimeFile.lease.path(beside: socket), ownedBy: entry.userID)
        let revision: UInt64 = try LeasePageCopier.statusRevision(page)
        // Open it in any case, because systemd deletes this file when electd has failed.
        let file = try File.open(RuntimeFile.status.path(beside: socket), ownedBy: entry.userID)
        let last: ParsedFile? = parsedFiles.withLock { $0[socket] }
        if !needsTimes, let last, last.view.leader != nil, revision != 0, revision == last.revision,
            last.isConfirmed(by: page)
        {
            return last
        }
        let bytes = try file.contents(limit: FrameSplitter.replyLimit)
        let found: ParsedFile? = try last?.bytes == bytes ? last : Self.parse(bytes)
        guard var parsed = found else { return nil }
        parsed.revision = revision
        keep(parsed)
        return parsed.isConfirmed(by: page) ? parsed : nil
    }

    private static func parse(_ bytes: [UInt8]) throws(SystemError) -> ParsedFile? {
        guard let status = Status(file: bytes) else { return nil }
        var view = ClusterView()
        view.update(status)
        return ParsedFile(bytes: bytes, status: status, view: view, copier: try LeasePageCopier())
    }

    private func keep(_ parsed: ParsedFile) {
        parsedFiles.withLock { files in
            if files.count > mostParsedFiles { files.removeAll() }
            files[socket] = parsed
        }
    }
}
