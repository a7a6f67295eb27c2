// SPDX-License-Identifier: Apache-2.0

import CLinux
import Glibc
package import SystemPackage

/// Single operations on a path. Use `Directory` to replace files atomically or durably.
package enum FileSystem {
    /// Whether the file exists. The result is also false if a directory on the path cannot be
    /// searched.
    package static func exists(_ path: String) -> Bool { lookupError(path) == nil }

    /// Why the path leads to no file; nil if it leads to one.
    package static func lookupError(_ path: String) -> Errno? { accessError(path, F_OK) }

    /// Whether permissions keep this user from reading the file. False for a missing file.
    package static func deniesReading(_ path: String) -> Bool {
        accessError(path, R_OK) == .permissionDenied
    }

    /// Whether permissions keep this user from writing to the path, or from creating it if it is
    /// missing.
    package static func deniesWriting(_ path: String) -> Bool {
        let error: Errno? = accessError(path, W_OK)
        let parent = FilePath(path).removingLastComponent().string
        if error == .noSuchFileOrDirectory, parent != path { return deniesWriting(parent) }
        return error == .permissionDenied
    }

    package static func isExecutable(_ path: String) -> Bool { accessError(path, X_OK) == nil }

    private static func accessError(_ path: String, _ mode: Int32) -> Errno? {
        unsafe path.withCString { unsafe access($0, mode) == 0 ? nil : Errno(rawValue: errno) }
    }

    package static func status(of path: String, followingLink: Bool = true) throws(SystemError)
        -> Stat
    {
        try checked("stat", path) { try unsafe Stat(path, followTargetSymlink: followingLink) }
    }

    /// The names in a directory, in no particular order, and without `.` and `..`.
    package static func entries(of path: String, onlyDirectories: Bool = false, limit: Int = .max)
        throws(SystemError) -> [String]
    {
        guard let stream = unsafe opendir(path) else {
            throw SystemError("list", path, Errno(rawValue: errno))
        }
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

    /// The beginning of a file that another user may have replaced. Returns nil for a pipe or a
    /// symbolic link, without blocking.
    package static func untrustedContents(of path: String, limit: Int) -> [UInt8]? {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW)
        guard file >= 0 else { return nil }
        return try? File(OwnedDescriptor(file), path: path).read(at: 0, count: limit)
    }

    /// The lines of a regular file of any size, each with its line break. Any other file has none.
    package static func lines(ofRegularFile path: String) -> [String] {
        guard (try? status(of: path))?.type == .regular, let file = unsafe fopen(path, "re") else {
            return []
        }
        var buffer: UnsafeMutablePointer<CChar>?
        var capacity = 0
        defer {
            unsafe free(buffer)
            unsafe fclose(file)
        }
        var lines: [String] = []
        while unsafe getline(&buffer, &capacity, file) > 0, let start = unsafe buffer {
            lines.append(unsafe String(cString: start))
        }
        return lines
    }

    /// Writes to an existing file with a single call, as the kernel's control files require.
    @discardableResult
    package static func overwrite(_ path: String, with text: String) -> Bool {
        let file = unsafe open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return FileDescriptor(rawValue: file).writeOnce(Array(text.utf8))
    }

    /// Returns whether a file was removed.
    @discardableResult
    package static func removeFile(_ path: String) -> Bool { unsafe unlink(path) == 0 }

    package static func removeDirectoryIfEmpty(_ path: String) { _ = unsafe rmdir(path) }

    /// Creates a directory with exactly this mode, whatever the umask. Unlike `Directory.create`,
    /// it neither syncs nor reports errors.
    package static func createDirectoryIfMissing(_ path: String, mode: UInt32) {
        if unsafe mkdir(path, mode) == 0 { _ = unsafe clinux_set_path_mode(path, mode) }
    }

    /// Creates a private directory whose name has a random suffix, and returns its path.
    package static func createTemporaryDirectory(named name: String, in parent: String)
        throws(SystemError) -> String
    {
        var path = Array("\(parent)/\(name).XXXXXX".utf8CString)
        guard unsafe mkdtemp(&path) != nil else {
            throw SystemError("create a directory in", parent, Errno(rawValue: errno))
        }
        return String(decoding: path.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
    }
}

extension Stat {
    /// The time of the last write, on the wall clock.
    package var modified: (seconds: Int, nanoseconds: Int) { (st_mtim.tv_sec, st_mtim.tv_nsec) }
}
