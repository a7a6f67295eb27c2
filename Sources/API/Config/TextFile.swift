// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials
package import Linux
import SystemPackage

/// A file that a person has saved, in UTF-8, or in UTF-16 with a byte order mark.
package struct TextFile {
    package let bytes: [UInt8]
    /// The text without its byte order mark. It has U+FFFD in place of any invalid bytes.
    package let text: String
    let isValid: Bool

    /// Reads a file, or a pipe such as `<(command)` of a shell.
    ///
    /// - Parameter limit: stops a path that names a device or a log by mistake.
    package init(path: String, limit: Int = 1 << 20) throws(SystemError) {
        try self.init(File.open(fileOrPipe: path, limit: limit), limit: limit)
    }

    init(_ file: borrowing File, limit: Int) throws(SystemError) {
        bytes = try file.contents(limit: limit)
        // Foundation recognises the encoding only of a regular file that it opens itself.
        let path: String = "/proc/self/fd/\(file.descriptor.rawValue)"
        var encoding: String.Encoding = .utf8
        let decoded: String? = try? String(contentsOfFile: path, usedEncoding: &encoding)
        text = decoded ?? String(decoding: bytes, as: UTF8.self)
        isValid = decoded != nil
    }

    /// The physical lines, for a command that edits the file. They are in UTF-8, but keep any invalid
    /// bytes, so that a comment in Latin-1 is written back as it was.
    package var lines: [[UInt8]] {
        // With one scalar for each byte, splitting the text loses nothing.
        let scalars: [Unicode.Scalar] = (isValid ? Array(text.utf8) : bytes).map {
            Unicode.Scalar($0)
        }
        var lines: [Substring] = LogicalLine.physicalLines(
            of: String(String.UnicodeScalarView(scalars))
        )
        while lines.last?.isEmpty == true { lines.removeLast() }
        return lines.map { line in line.unicodeScalars.map { UInt8($0.value) } }
    }
}
