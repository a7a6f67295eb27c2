// SPDX-License-Identifier: Apache-2.0

// Programs rely on this export, but the types of the protocol would bury the library's own pages.
@_documentation(visibility: internal) @_exported public import Control
import Linux
public import SystemPackage

/// Why a call to electd failed.
public enum ClientError: Error, Hashable, Sendable, CustomStringConvertible {
    /// No daemon can be reached at this socket.
    case unreachable(socket: String, Errno)
    /// The connection closed before the whole reply arrived.
    case disconnected(socket: String)
    /// electd accepted the call and did not reply in time: it hangs, or it is suspended.
    case silent(socket: String)
    /// electd replied with an error.
    case answered(ControlError)

    /// A sentence for people: what failed, and what to do.
    public var description: String {
        if let socket = socketWithoutDaemon, let absence = PublicFiles(beside: socket).absence {
            return absence.text
        }
        return switch self {
        case .unreachable(let socket, .noSuchFileOrDirectory):
            "electd is not running here: there is no \(socket); start it, or check the path of its socket"
        case .unreachable(let socket, .connectionRefused):
            "electd is not running: no process listens on \(socket); see \(command: "systemctl status electd")"
        case .unreachable(let socket, .permissionDenied):
            "cannot ask electd at \(socket): \(howToGetAccess(to: socket))"
        case .unreachable(let socket, .addressFamilyNotSupported):
            "cannot ask electd at \(socket): add AF_UNIX to RestrictAddressFamilies= of this service"
        case .unreachable(let socket, let error):
            "cannot reach electd at \(socket): \(error); see \(command: "systemctl status electd")"
        case .disconnected(let socket):
            "electd at \(socket) closed the connection; it may be restarting, so try again; but a "
                + "change may have been made, which \(command: "electctl history") on the leader shows"
        case .silent(let socket):
            "electd at \(socket) does not answer; see \(command: "systemctl status electd")"
        case .answered(let error): error.description
        }
    }

    static let notRunning =
        "it is not running, or has another socket; a container must mount the socket's directory"

    /// What a call that keeps trying logs after "waiting for electd at PATH".
    var reasonToWait: String {
        switch self {
        case _ where socketWithoutDaemon != nil: Self.notRunning
        case .unreachable(_, let error): error.description
        case .disconnected: "it has closed the connection"
        case .silent: "it does not reply"
        case .answered(let error): error.description
        }
    }

    /// The socket, if this error means that no daemon listens there.
    package var socketWithoutDaemon: String? {
        switch self {
        case .unreachable(let socket, .noSuchFileOrDirectory),
            .unreachable(let socket, .connectionRefused):
            socket
        case .unreachable, .disconnected, .silent, .answered: nil
        }
    }

    /// Whether this process lacks the permission to use the socket, or any Unix socket.
    package var isForbidden: Bool {
        guard case .unreachable(_, let errno) = self else { return false }
        return errno == .permissionDenied || errno == .addressFamilyNotSupported
    }

    /// Whether repeating a query is useless without an operator's help.
    var isPermanent: Bool {
        switch self {
        case .unreachable: isForbidden
        case .disconnected, .silent, .answered(.busy), .answered(.unsure): false
        case .answered: true
        }
    }

    /// The exit status for a program whose only call failed with this error.
    public var exitCode: ExitCode {
        switch self {
        case .unreachable(_, .permissionDenied): .refused
        case .unreachable, .disconnected, .silent: .unreachable
        case .answered(let error): error.exitCode
        }
    }
}

/// The group of a socket, if the lack of that group explains why this process was refused.
private func missingGroup(for socket: String) -> UInt32? {
    // What stat(2) shows for a group that the user namespace of this process lacks.
    let unmapped: UInt32 = 65534
    guard let file = try? FileSystem.status(of: socket),
        file.permissions.intersection([.groupWrite, .otherWrite]) == .groupWrite,
        ![0, file.userID.rawValue].contains(effectiveUser()),
        !(ownGroups() + [unmapped]).contains(file.groupID.rawValue)
    else { return nil }
    return file.groupID.rawValue
}

private func howToGetAccess(to socket: String) -> String {
    guard let id = missingGroup(for: socket) else {
        return "permission denied; check the group and the mode of the socket and its directories, "
            + "and whether SELinux or AppArmor confines this program"
    }
    let group = name(of: id, in: "/etc/group") ?? String(id)
    let problem = "this process is not in the group \(group) of this socket; run it as root"
    // Root's group would give the user far more than this socket.
    guard id != 0 else { return problem }
    let user = name(of: effectiveUser(), in: "/etc/passwd") ?? "USER"
    // Name the packages' second group now, so that nobody has to log in again twice.
    let both: String =
        group == "electd"
        ? " (to make changes too, \(command: "usermod -aG electd,electd-admin \(user)"))" : ""
    return
        "\(problem), or add its user with \(command: "usermod -aG \(group) \(user)")\(both) and log in again"
}

/// Looks up a user or a group in its file, because a static program cannot load NSS modules.
private func name(of id: UInt32, in file: String) -> String? {
    let entries = (try? File.contents(file, limit: 1 << 20)) ?? []
    for line in entries.split(separator: UInt8(ascii: "\n")) {
        let fields = String(decoding: line, as: UTF8.self).split(
            separator: ":",
            omittingEmptySubsequences: false
        )
        if fields.count > 2, fields[2] == String(id) { return String(fields[0]) }
    }
    return nil
}
