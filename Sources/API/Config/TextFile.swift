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
}
