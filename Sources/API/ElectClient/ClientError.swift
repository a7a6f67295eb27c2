// SPDX-License-Identifier: Apache-2.0

@_exported public import Control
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
        switch self {
        case .unreachable(let socket, .noSuchFileOrDirectory):
            "electd is not running here: there is no \(socket); start it, or name its socket with --socket"
        case .unreachable(let socket, .connectionRefused):
            "electd is not running: no process listens on \(socket); see 'systemctl status electd'"
        case .unreachable(let socket, .permissionDenied):
            "cannot ask electd at \(socket): this process is not in the group \(group(of: socket)) of "
                + "this socket; add its user to that group, and start it again"
        case .unreachable(let socket, let error):
            "cannot reach electd at \(socket): \(error); see 'systemctl status electd'"
        case .disconnected(let socket):
            "electd at \(socket) closed the connection; it may be restarting, so try again; but a "
                + "change may have been made, which 'electctl history' on the leader shows"
        case .silent(let socket):
            "electd at \(socket) does not answer; see 'systemctl status electd'"
        case .answered(let error): error.description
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

/// Returns the name of a file's group, or its number if the name is unknown. Reads /etc/group
/// itself, because a static program cannot load NSS modules.
private func group(of path: String) -> String {
    guard let status = try? FileSystem.status(of: path) else { return "" }
    let number = String(status.groupID.rawValue)
    let groups = (try? File.contents("/etc/group", limit: 1 << 20)) ?? []
    for line in groups.split(separator: UInt8(ascii: "\n")) {
        let fields = String(decoding: line, as: UTF8.self).split(
            separator: ":",
            omittingEmptySubsequences: false
        )
        if fields.count > 2, fields[2] == number { return String(fields[0]) }
    }
    return number
}
