// SPDX-License-Identifier: Apache-2.0

import Control
import Linux

/// Writes status.json and status.env. Each file is replaced by a rename, so a reader
/// never sees half of it. No sync is needed, because the files are in memory.
struct StatusFile {
    /// A status and its encoded files, kept so that a renewal only has to patch the times.
    private struct Written {
        var status: Status
        var json: MovingText
        var environment: MovingText

        init(_ status: Status) {
            self.status = status
            json = status.movingJSON
            environment = status.movingEnvironment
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

    static let names = (json: RuntimeFile.status.rawValue, environment: "status.env")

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
        written = new
    }
}
