// SPDX-License-Identifier: Apache-2.0

/// The files in the daemon's runtime directory that several programs use (electd-status(5)).
package enum RuntimeFile: String {
    case socket = "electd.sock"
    case lease
    case status = "status.json"
    /// Exists while `jobs=off` or `Strict=` forbids the job on this host.
    case blocked
    /// The directory with a `LockRecord` for each command of `electctl lock`.
    case locks

    package func path(in directory: String) -> String { "\(directory)/\(rawValue)" }

    /// The file of the daemon that listens on this socket.
    package func path(beside socket: String) -> String {
        "\(socket.lastIndex(of: "/").map { socket[...$0] } ?? "")\(rawValue)"
    }
}
