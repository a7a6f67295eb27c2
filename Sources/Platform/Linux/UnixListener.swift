// SPDX-License-Identifier: Apache-2.0

// A killed process leaves its socket file behind, and bind(2) over it fails. So the listener first
// connects to an existing file, and removes it if no process accepts. A lock on the directory, not
// this check, prevents two daemons from starting at once.

import CLinux
public import SystemPackage

/// Why a Unix socket could not be opened for listening.
public enum ListenError: Error, Equatable, Sendable, CustomStringConvertible {
    case inUse(String)

    /// The socket of another user is there.
    case notOurs(String)

    case notASocket(String)

    /// Longer than 107 bytes.
    case pathTooLong(String)

    /// The inherited descriptor is not a listening Unix stream socket.
    case notAListener(Int32)

    case system(SystemError)

    public var description: String {
        switch self {
        case .inUse(let path):
            "\(path): another process answers on this socket; stop it or choose another path"
        case .notOurs(let path):
            "\(path): this is another user's socket; stop the program that uses it, and remove it"
        case .notASocket(let path):
            "\(path): exists and is not a socket; remove it or choose another path"
        case .pathTooLong(let path):
            "\(path): a socket's path may have 107 bytes, this one has \(path.utf8.count)"
        case .notAListener(let number):
            "descriptor \(number) is not a listening Unix stream socket; check the socket unit"
        case .system(let error): "\(error)"
        }
    }
}

/// A listening Unix stream socket, created here or inherited from the service manager.
public struct UnixListener: ~Copyable {
    private let owned: OwnedDescriptor

    /// The file to remove at the end; nil if the socket was inherited.
    private let file: (path: String, identity: FileIdentity)?

    /// The socket's file when this process began to listen; nil if it could not be found.
    public let identity: FileIdentity?

    /// The listen backlog. It equals electd's connection limit, because a non-blocking client is
    /// refused when the backlog is full. The kernel caps it at `net.core.somaxconn`.
    private static let backlog: Int32 = 4096

    static let pathBytesMax = 107

    /// Creates a socket file, which is removed when the listener is destroyed. Its permissions are
    /// set before any program can connect.
    public init(path: String, mode: UInt32 = 0o666) throws(ListenError) {
        guard path.utf8.count <= Self.pathBytesMax else { throw .pathTooLong(path) }
        do throws(SystemError) {
            try Self.clear(path)
            let bound = unsafe clinux_unix_bind(path)
            let socket = OwnedDescriptor(try checked(bound, SystemError.bind, path))
            let status: Stat
            do throws(SystemError) {
                status = try Self.open(path, mode, socket.number)
            } catch {
                _ = unsafe clinux_unlink(Int32(CLINUX_CWD), path)
                throw error
            }
            file = (path, FileIdentity(status))
            identity = FileIdentity(status)
            owned = socket
        } catch {
            throw switch error.errno {
            case .addressInUse: .inUse(path)
            case .notSocket: .notASocket(path)
            case .permissionDenied where error.operation == SystemError.connect: .notOurs(path)
            default: .system(error)
            }
        }
    }

    private static func open(
        _ path: String,
        _ mode: UInt32,
        _ socket: Int32
    ) throws(SystemError) -> Stat {
        try checked(unsafe clinux_set_path_mode(path, mode), "chmod", path)
        try checked(clinux_listen(socket, backlog), "listen", path)
        return try FileSystem.status(of: path, followingLink: false)
    }

    /// Takes over a socket from socket activation; its file stays.
    public init(inherited descriptor: FileDescriptor) throws(ListenError) {
        guard clinux_is_unix_listener(descriptor.rawValue) == 1 else {
            throw .notAListener(descriptor.rawValue)
        }
        let set = clinux_set_nonblocking(descriptor.rawValue)
        guard set == 0 else {
            throw .system(SystemError("fcntl", "inherited socket", Errno(rawValue: -set)))
        }
        owned = OwnedDescriptor(descriptor.rawValue)
        file = nil
        identity = Self.identity(of: descriptor)
    }

    private static func identity(of descriptor: FileDescriptor) -> FileIdentity? {
        var path = [UInt8](repeating: 0, count: pathBytesMax)
        let length = unsafe clinux_unix_path(descriptor.rawValue, &path, pathBytesMax)
        guard length > 0 else { return nil }
        return try? FileIdentity(String(decoding: path[..<Int(length)], as: UTF8.self))
    }

    deinit {
        // Another process may have replaced the file by its own.
        guard let file, (try? FileIdentity(file.path)) == file.identity else { return }
        _ = unsafe clinux_unlink(Int32(CLINUX_CWD), file.path)
    }

    private static func clear(_ path: String) throws(SystemError) {
        let status: Stat
        do throws(SystemError) {
            status = try FileSystem.status(of: path, followingLink: false)
        } catch {
            if error.errno == .noSuchFileOrDirectory { return }
            throw error
        }
        guard status.type == .socket else {
            throw SystemError(SystemError.bind, path, .notSocket)
        }
        let answer = unsafe clinux_unix_connect(path, 0)
        if answer >= 0 { clinux_close(answer) }
        // Without permission to connect, it is unknown whether a process listens.
        guard answer != -Errno.permissionDenied.rawValue else {
            throw SystemError(SystemError.connect, path, .permissionDenied)
        }
        // Any other result, such as a full queue, means that a process listens.
        guard answer == -Errno.connectionRefused.rawValue else {
            throw SystemError(SystemError.bind, path, .addressInUse)
        }
        try checked(unsafe clinux_unlink(Int32(CLINUX_CWD), path), "unlink", path)
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    /// Returns nil if no connection is waiting.
    ///
    /// If no descriptor is free, this throws `EMFILE` or `ENFILE`, and the listener stays readable:
    /// poll it again after a connection was closed, or after a while.
    public func accept() throws(SystemError) -> UnixStream? {
        let accepted = clinux_accept(owned.number)
        if accepted == -Errno.wouldBlock.rawValue { return nil }
        return UnixStream(OwnedDescriptor(try checked(accepted, "accept", file?.path ?? "")))
    }
}
