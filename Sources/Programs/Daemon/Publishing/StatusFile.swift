// SPDX-License-Identifier: Apache-2.0

import Control
import Linux

/// Writes status.json, status.env and the member list. Each file is replaced by a rename, so a
/// reader never sees half of it. No sync is needed, because the files are in memory.
struct StatusFile {
    /// A status and its encoded files, kept so that a renewal only has to patch the times.
    private struct Written {
        var status: Status
        var json: MovingText
        var environment: MovingText
        let members: [UInt8]

        init(_ status: Status) {
            self.status = status
            json = status.movingJSON
            environment = status.movingEnvironment
            members = MemberList(status).text
        }

        /// Takes the times of a status that is otherwise the same, if possible without encoding it.
        mutating func move(to other: Status) {
            status = other
            let fits: Bool =
                json.move(to: other.moments) && environment.move(to: [other.answer.validUntil])
            if !fits { self = Written(other) }
        }
    }

    /// The contents of the status files; nil if a write may have failed.
    private var written: Written?
    /// The contents of the file `members`; nil before they were read.
    private var members: [UInt8]?

    static let names = (
        json: RuntimeFile.status.rawValue, environment: "status.env", members: "members"
    )

    /// - Parameter beforeChange: runs first if the files will change in more than their times.
    mutating func write(
        _ status: Status,
        in directory: borrowing Directory,
        beforeChange: () -> Void = {}
    ) throws(SystemError) {
        if let written, written.status == status { return }
        let new: Written
        if var old = written.take(), old.status.differsOnlyInMoments(from: status) {
            old.move(to: status)
            new = old
        } else {
            beforeChange()
            new = Written(status)
        }
        let texts = [
            (Self.names.json, new.json), (Self.names.environment, new.environment),
        ]
        for (name, text) in texts {
            try directory.replace(name, with: text.bytes, mode: 0o644, durable: false)
        }
        // Write the list only while it is current. A hook that watches the file would otherwise act
        // on an outdated list, and would not run again when the list is confirmed.
        if status.membersUntil ?? 0 > UInt64(.now()) {
            try write(members: new.members, in: directory)
        }
        written = new
    }

    /// Writes the list of members. Each write starts a hook, so the same text is not written again,
    /// even after a restart.
    private mutating func write(
        members new: [UInt8],
        in directory: borrowing Directory
    ) throws(SystemError) {
        if members == nil { members = try? directory.contents(Self.names.members, limit: 1 << 20) }
        guard new != members else { return }
        try directory.replace(Self.names.members, with: new, mode: 0o644, durable: false)
        members = new
    }
}
