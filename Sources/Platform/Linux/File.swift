// SPDX-License-Identifier: Apache-2.0

import CLinux
public import SystemPackage

/// An open regular file. Reads and writes are complete or throw. Several threads may use it at
/// once, if they agree on who writes where.
public struct File: ~Copyable, Sendable {
    public enum Access: Sendable {
        case read

        case readWrite

        var flag: Int { self == .read ? CLINUX_READ_ONLY : CLINUX_READ_WRITE }
    }

    private let owned: OwnedDescriptor

    public let path: String

    init(_ owned: consuming OwnedDescriptor, path: String) {
        self.owned = owned
        self.path = path
    }

    public static func open(
        _ path: String,
        _ access: Access = .read
    ) throws(SystemError) -> File {
        File(try OwnedDescriptor.open(path, access.flag, path: path), path: path)
    }

    /// Opens a file for reading, but only if it is no symbolic link. Throws `EPERM` if an owner is
    /// given, and the file has another.
    package static func open(_ path: String, ownedBy owner: UserID?) throws(SystemError) -> File {
        let opened = try OwnedDescriptor.open(path, CLINUX_READ_ONLY | CLINUX_NO_FOLLOW, path: path)
        if let owner, try opened.status(path: path).userID != owner {
            throw SystemError("open", path, .notPermitted)
        }
        return File(opened, path: path)
    }

    /// Reads a whole file, even in /proc, where files report no size. Throws `EFBIG` if the file is
    /// longer than `limit`.
    public static func contents(_ path: String, limit: Int) throws(SystemError) -> [UInt8] {
        let file = try open(path)
        return try file.contents(limit: limit)
    }

    /// Opens a file, or a pipe such as `<(command)` of a shell. For a pipe, it waits for the writer,
    /// and returns a regular file with the same bytes. Throws `EFBIG` if those exceed `limit`.
    package static func open(fileOrPipe path: String, limit: Int) throws(SystemError) -> File {
        let file = File(try OwnedDescriptor.open(path, CLINUX_MAY_BE_PIPE, path: path), path: path)
        if try file.status().type == .regular { return file }
        let memory = OwnedDescriptor(try checked(clinux_open_in_memory(), "copy", path))
        let copy = File(memory, path: path)
        try copy.write(file.readToEnd(limit: limit), at: 0)
        return copy
    }

    /// Reads sequentially, which works for files that have no offsets too.
    package func readToEnd(limit: Int) throws(SystemError) -> [UInt8] {
        try descriptor.readToEnd(limit: limit)
    }

    package func contents(limit: Int) throws(SystemError) -> [UInt8] {
        // Most files are tiny, so a buffer for the whole limit would cost more than the read.
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            let count = min(max(4096, bytes.count), limit + 1 - bytes.count)
            let part = try read(at: bytes.count, count: count)
            bytes += part
            if part.count < count { return bytes }
        }
        throw SystemError("read", path, .fileTooLarge)
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    /// Gives a file that root has created to the owner of another file.
    public func copyOwner(of other: borrowing File) throws(SystemError) {
        guard effectiveUser() == 0 else { return }
        let status = try other.status()
        let result = clinux_set_owner(owned.number, status.userID.rawValue, status.groupID.rawValue)
        try checked(result, "chown", path)
    }

    public func size() throws(SystemError) -> Int {
        Int(try status().size)
    }

    /// Whether the file is in memory (tmpfs, ramfs), and so was written since the host booted.
    public var isInMemory: Bool { clinux_is_in_memory(owned.number) == 1 }

    /// Whether copy-on-write is turned off for this file, for which Btrfs then keeps no checksums.
    package var lacksChecksums: Bool { clinux_lacks_checksums(owned.number) == 1 }

    package func status() throws(SystemError) -> Stat { try owned.status(path: path) }

    /// Returns fewer than `count` bytes only at the end of the file.
    public func read(at offset: Int, count: Int) throws(SystemError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var done = 0
        while done < count {
            let readCount = try checked("read", path) {
                try unsafe bytes.withUnsafeMutableBytes { buffer in
                    try unsafe descriptor.read(
                        fromAbsoluteOffset: Int64(offset + done),
                        into: .init(rebasing: buffer[done...])
                    )
                }
            }
            if readCount == 0 { break }
            done += readCount
        }
        bytes.removeSubrange(done...)
        return bytes
    }

    /// Drops the page cache of the file, so that the next reads come from the disk. After a failed
    /// sync the cache keeps the new bytes although the disk has the old ones, and a later sync
    /// succeeds.
    ///
    /// Bytes that are not written yet stay in the cache.
    public func dropCache() throws(SystemError) {
        try checked(clinux_drop_cache(owned.number), "drop cache", path)
    }

    public func write(_ bytes: [UInt8], at offset: Int) throws(SystemError) {
        var done = 0
        while done < bytes.count {
            let writtenCount = try checked("write", path) {
                try unsafe bytes[done...].withUnsafeBytes {
                    try unsafe descriptor.write(toAbsoluteOffset: Int64(offset + done), $0)
                }
            }
            // Without an error and without progress, treat the disk as full.
            guard writtenCount > 0 else { throw SystemError("write", path, .noSpace) }
            done += writtenCount
        }
    }

    /// Flushes the file's data to disk. Never retry after a failure: the kernel has given up the
    /// unwritten data, and would report success.
    public func sync() throws(SystemError) {
        try checked(clinux_sync_data(owned.number), "sync", path)
    }
}
