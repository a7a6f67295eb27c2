// SPDX-License-Identifier: Apache-2.0

// New files are written under a temporary name and renamed when they are complete, so a reader or a
// crash never sees half a file. To survive a power cut, the file is synced before the rename and
// the directory after it.

import CLinux
public import SystemPackage

/// An open directory. Names are looked up in this directory, even if its path has changed since.
public struct Directory: ~Copyable, Sendable {
    private let owned: OwnedDescriptor

    public let path: String

    /// The owner of the files that are created here; nil if the creator stays the owner.
    private let newOwner: (user: UInt32, group: UInt32)?

    public static func open(_ path: String) throws(SystemError) -> Directory {
        try Directory(try OwnedDescriptor.open(path, CLINUX_DIRECTORY, path: path), path: path)
    }

    /// Wraps an open directory. If this process is root, new files will be given to the directory's
    /// owner, so that a daemon that runs as that user can use them.
    private init(_ opened: consuming OwnedDescriptor, path: String) throws(SystemError) {
        let status = try opened.status(path: path)
        let owner = (user: status.userID.rawValue, group: status.groupID.rawValue)
        let isOurs = effectiveUser() != 0 || owner == (0, 0)
        newOwner = isOurs ? nil : owner
        owned = opened
        self.path = path
    }

    /// Opens a directory, and creates it if it is missing. The parent must exist. If root creates
    /// the directory, it gets the owner of its parent.
    public static func create(_ path: String, mode: UInt32) throws(SystemError) -> Directory {
        let made = unsafe clinux_make_directory(Int32(CLINUX_CWD), path, mode)
        if made == -Errno.fileExists.rawValue { return try open(path) }
        try checked(made, SystemError.makeDirectory, path)
        // Do not follow a link that another user has put there since.
        let new = try OwnedDescriptor.open(path, CLINUX_DIRECTORY | CLINUX_NO_FOLLOW, path: path)
        let above = try OwnedDescriptor.open("..", in: new.number, CLINUX_DIRECTORY, path: path)
        let parent = try Directory(above, path: path + "/..")
        // Set the mode again, because mkdir(2) has applied the umask.
        try checked(clinux_set_mode(new.number, mode), "chmod", path)
        try parent.setOwner(new.number, path)
        try parent.sync()
        return try Directory(new, path: path)
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    private func path(of name: String) -> String { "\(path)/\(name)" }

    public func mode() throws(SystemError) -> UInt32 {
        try owned.status(path: path).permissions.rawValue
    }

    public func contains(_ name: String) throws(SystemError) -> Bool {
        do throws(Errno) {
            _ = try unsafe Stat(name, relativeTo: descriptor, flags: .symlinkNoFollow)
            return true
        } catch {
            if error == .noSuchFileOrDirectory { return false }
            throw SystemError("stat", path(of: name), error)
        }
    }

    /// Opens a file of this directory. If the directory belongs to another user, root follows no
    /// symbolic link, because that user could point it at any of root's files.
    public func open(_ name: String, _ access: File.Access = .read) throws(SystemError) -> File {
        let extra = newOwner?.user ?? 0 == 0 ? 0 : CLINUX_NO_FOLLOW
        let path = path(of: name)
        let file = try OwnedDescriptor.open(name, in: owned.number, access.flag | extra, path: path)
        return File(file, path: path)
    }

    public func contents(_ name: String, limit: Int) throws(SystemError) -> [UInt8] {
        let file = try open(name)
        return try file.contents(limit: limit)
    }

    /// Creates a new file. Throws `EEXIST` if the name is taken.
    public func create(_ name: String, mode: UInt32) throws(SystemError) -> File {
        let path = path(of: name)
        let flags = CLINUX_READ_WRITE | CLINUX_CREATE_NEW
        let created = unsafe clinux_open(owned.number, name, Int32(flags), mode)
        let file = OwnedDescriptor(try checked(created, "create", path))
        try checked(clinux_set_mode(file.number, mode), "chmod", path)
        try setOwner(file.number, path)
        return File(file, path: path)
    }

    /// Creates a temporary file, which `commitTemporary` renames to `name`.
    public func createTemporary(_ name: String, mode: UInt32) throws(SystemError) -> File {
        let temporary = temporaryName(name)
        do throws(SystemError) {
            return try create(temporary, mode: mode)
        } catch {
            guard error.errno == .fileExists else { throw error }
            // A crash has left the temporary file.
            try removeIfPresent(temporary)
            return try create(temporary, mode: mode)
        }
    }

    public func commitTemporary(_ name: String) throws(SystemError) {
        try rename(temporaryName(name), to: name)
    }

    private func temporaryName(_ name: String) -> String { ".\(name).new" }

    /// Replaces the contents of a file atomically.
    ///
    /// - Parameter durable: whether the new contents must survive a power cut.
    public func replace(
        _ name: String,
        with bytes: [UInt8],
        mode: UInt32,
        durable: Bool
    ) throws(SystemError) {
        let file = try createTemporary(name, mode: mode)
        try file.write(bytes, at: 0)
        if durable { try file.sync() }
        try commitTemporary(name)
        if durable { try sync() }
    }

    /// Atomically replaces a file that lacks checksums with one that has them, unless the directory
    /// or its mount denies them to new files too. The file is synced, but the directory is not.
    public func restoreChecksums(
        of name: String,
        contents: [UInt8],
        mode: UInt32
    ) throws(SystemError) {
        defer { try? removeIfPresent(temporaryName(name)) }
        let file = try createTemporary(name, mode: mode)
        if file.lacksChecksums { return }
        try file.write(contents, at: 0)
        try file.sync()
        try commitTemporary(name)
    }

    public func rename(_ name: String, to other: String) throws(SystemError) {
        let renamed = unsafe clinux_rename(owned.number, name, other)
        try checked(renamed, "rename", "\(path(of: name)) to \(other)")
    }

    public func removeIfPresent(_ name: String) throws(SystemError) {
        let removed = unsafe clinux_unlink(owned.number, name)
        if removed == -Errno.noSuchFileOrDirectory.rawValue { return }
        try checked(removed, "remove", path(of: name))
    }

    public func sync() throws(SystemError) {
        try checked(clinux_sync(owned.number), "sync", path)
    }

    /// Gives a socket that this process has bound here to the user who gets its new files.
    public func adoptSocket(_ name: String) throws(SystemError) {
        guard let newOwner else { return }
        let result: Int32 = unsafe clinux_set_user(owned.number, name, newOwner.user)
        try checked(result, "chown", path(of: name))
    }

    private func setOwner(_ file: Int32, _ path: String) throws(SystemError) {
        guard let newOwner else { return }
        try checked(clinux_set_owner(file, newOwner.user, newOwner.group), "chown", path)
    }
}

// R1, one process for each state directory. The lock is on the open directory (flock), so it needs
// no file and ends with the process. /proc/locks names the holder.

/// Why a directory could not be locked.
public enum LockError: Error, Equatable, Sendable, CustomStringConvertible {
    /// Another process holds the lock. `holder` is its ID, if /proc/locks shows it.
    case locked(path: String, holder: Int32?)

    case system(SystemError)

    public var description: String {
        switch self {
        case .locked(let path, let holder?):
            "\(path): process \(holder) uses this directory; stop it or choose another one"
        case .locked(let path, nil):
            "\(path): another process uses this directory; stop it or choose another one"
        case .system(let error) where error.errno == .badFileDescriptor:
            // On NFS flock(2) needs a descriptor that is open for writing.
            "\(error.subject): this file system cannot lock a directory, as with NFS; choose a "
                + "directory on a local disk"
        case .system(let error): "\(error)"
        }
    }
}

extension Directory {
    /// Locks the directory until this value is destroyed.
    public func lock() throws(LockError) {
        let locked = clinux_lock(descriptor.rawValue)
        if locked == 0 { return }
        let errno = Errno(rawValue: -locked)
        guard errno == .wouldBlock else { throw .system(SystemError("lock", path, errno)) }
        throw .locked(path: path, holder: lockHolder())
    }

    /// The process that holds the lock; nil if unknown.
    ///
    /// Read from lines such as `3: FLOCK  ADVISORY  WRITE 712 fe:00:131073 0 EOF`. Only the inode
    /// is compared, because some file systems report another device number in stat(2). If two lines
    /// match, the answer is nil.
    public func lockHolder() -> Int32? {
        guard let inode = try? descriptor.stat().inode.rawValue,
            let list = try? File.contents("/proc/locks", limit: 1 << 20)
        else { return nil }
        var holder: Int32?
        for line in list.split(separator: UInt8(ascii: "\n")) {
            let words = line.split(separator: UInt8(ascii: " ")).map { word in
                String(decoding: word, as: UTF8.self)
            }
            // A waiting process has `->` as its second word.
            guard words.count >= 6, words[1] == "FLOCK",
                words[5].hasSuffix(":\(inode)"), let process = Int32(words[4]), process > 0
            else { continue }
            guard holder == nil else { return nil }
            holder = process
        }
        return holder
    }
}
