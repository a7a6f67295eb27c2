// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux

/// The text of a file, or nil if it cannot be read.
func contents(of path: String, limit: Int = 1 << 20) -> String? {
    (try? File.contents(path, limit: limit)).map { String(decoding: $0, as: UTF8.self) }
}

/// The beginning of a file that another user may have replaced with a pipe or a link.
func untrustedContents(of path: String, limit: Int = 65536) -> String? {
    FileSystem.untrustedContents(of: path, limit: limit).map { String(decoding: $0, as: UTF8.self) }
}

/// The names in a directory; empty if it cannot be read.
func entries(of path: String, onlyDirectories: Bool = false, limit: Int = .max) -> [String] {
    (try? FileSystem.entries(of: path, onlyDirectories: onlyDirectories, limit: limit)) ?? []
}

extension StopRequest {
    init?(in runtime: String) { self.init { FileSystem.exists("\(runtime)/\($0)") } }
}

extension DropIn {
    func write(for unit: UnitName, in directory: String) throws(SystemError) {
        let path = "\(directory)/\(unit).d"
        FileSystem.createDirectoryIfMissing(path, mode: 0o755)
        try Directory.open(path).replace(name, with: Array(text.utf8), mode: 0o644, durable: false)
    }
}
