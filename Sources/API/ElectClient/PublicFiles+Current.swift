// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import Synchronization
import SystemPackage

/// The last status.json beside each socket. Only its bytes identify it, because inodes are reused.
private let parsedFiles = Mutex<[String: ParsedFile]>([:])
private let mostParsedFiles = 16

private typealias ParsedFile = (bytes: [UInt8], status: Status, copier: LeasePageCopier)

extension PublicFiles {
    /// The status, if the files are as good as a reply of the daemon; nil in every case of doubt.
    func currentStatus() -> Status? {
        // Without the check of the owner, anybody could plant files beside a forwarded socket.
        guard socket == RuntimeFile.socket.path(beside: socket),
            let entry = try? FileSystem.status(of: socket, followingLink: false),
            entry.type == .socket,
            let parsed = try? parseStatus(ownedBy: entry.userID),
            let page = try? parsed.copier.read(open(.lease, ownedBy: entry.userID)).fields,
            parsed.status.answer.decree == page.decree
        else { return nil }
        var status = parsed.status
        if status.answer.role == .unsure {
            let isRunning = page.answer == .unsure && status.noLeaderCause?.absence == nil
            let isFresh = UInt64(.now()) < status.refreshBy ?? 0
            return isRunning && isFresh && status.isFromDaemon(of: page) ? status : nil
        }
        status.answer.validUntil = page.validUntil
        return status.hasLeadership(of: page) && !status.isExpired ? status : nil
    }

    private func open(_ file: RuntimeFile, ownedBy owner: UserID) throws(SystemError) -> File {
        try File.open(file.path(beside: socket), ownedBy: owner)
    }

    private func parseStatus(ownedBy owner: UserID) throws(SystemError) -> ParsedFile? {
        let bytes = try open(.status, ownedBy: owner).contents(limit: FrameSplitter.replyLimit)
        if let last = parsedFiles.withLock({ $0[socket] }), last.bytes == bytes { return last }
        guard let status = Status(file: bytes) else { return nil }
        let parsed: ParsedFile = (bytes, status, try LeasePageCopier())
        parsedFiles.withLock { files in
            if files.count > mostParsedFiles { files.removeAll() }
            files[socket] = parsed
        }
        return parsed
    }
}
