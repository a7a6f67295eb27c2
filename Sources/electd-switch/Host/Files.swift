// SPDX-License-Identifier: Apache-2.0

import Glibc
import Jobs
import Linux

/// Returns nil if the file cannot be read.
func contents(of path: String) -> String? {
    (try? File.contents(path, limit: 1 << 20)).map { String(decoding: $0, as: UTF8.self) }
}

/// Returns no names if the directory cannot be read.
func entries(of path: String, onlyDirectories: Bool = false) -> [String] {
    guard let stream = unsafe opendir(path) else { return [] }
    defer { unsafe closedir(stream) }
    var names: [String] = []
    while let entry = unsafe readdir(stream) {
        if onlyDirectories, unsafe entry.pointee.d_type != UInt8(DT_DIR) { continue }
        guard let field = unsafe entry.pointer(to: \.d_name) else { continue }
        let name = unsafe String(
            cString: UnsafeRawPointer(field).assumingMemoryBound(to: CChar.self)
        )
        if name != ".", name != ".." { names.append(name) }
    }
    return names
}

/// Writes to a file only if it exists.
@discardableResult
func overwrite(_ path: String, with text: String) -> Bool {
    let file = unsafe open(path, O_WRONLY | O_CLOEXEC)
    guard file >= 0 else { return false }
    defer { close(file) }
    return unsafe write(file, text, text.utf8.count) == text.utf8.count
}

extension StopRequest {
    init?(in runtime: String) { self.init { unsafe access("\(runtime)/\($0)", F_OK) == 0 } }
}

extension DropIn {
    func write(for unit: String, in directory: String) throws(SystemError) {
        let path = "\(directory)/\(unit).d"
        if unsafe mkdir(path, 0o755) == 0 { _ = unsafe chmod(path, 0o755) }
        try Directory.open(path).replace(name, with: Array(text.utf8), mode: 0o644, durable: false)
    }
}

extension String {
    var fileName: String { split(separator: "/").last.map(String.init) ?? "" }
}
