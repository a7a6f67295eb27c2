// SPDX-License-Identifier: Apache-2.0

import Glibc
import JobRules
import Linux

/// Returns nil if the file cannot be read.
func contents(of path: String) -> String? {
    (try? File.contents(path, limit: 1 << 20)).map { String(decoding: $0, as: UTF8.self) }
}

/// The beginning of a file that another user may have replaced with a pipe or a link.
func untrustedContents(of path: String, limit: Int = 65536) -> String? {
    let file = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW)
    guard file >= 0 else { return nil }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: limit)
    let count = unsafe pread(file, &bytes, limit, 0)
    return count < 0 ? nil : String(decoding: bytes[..<count], as: UTF8.self)
}

/// Returns no names if the directory cannot be read.
func entries(of path: String, onlyDirectories: Bool = false, limit: Int = .max) -> [String] {
    guard let stream = unsafe opendir(path) else { return [] }
    defer { unsafe closedir(stream) }
    var names: [String] = []
    while names.count < limit, let entry = unsafe readdir(stream) {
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
    func write(for unit: UnitName, in directory: String) throws(SystemError) {
        let path = "\(directory)/\(unit).d"
        if unsafe mkdir(path, 0o755) == 0 { _ = unsafe chmod(path, 0o755) }
        try Directory.open(path).replace(name, with: Array(text.utf8), mode: 0o644, durable: false)
    }
}
