// SPDX-License-Identifier: Apache-2.0

/// The capacity of the control socket.
package enum SocketLimit {
    /// The maximum number of connected clients. Each costs a file descriptor and 3 KiB.
    package static let connections = 4096
    /// How many file descriptors the daemon needs: for its connections, for 512 addresses of
    /// members, and for its own files.
    package static let openFiles = connections + 512 + 256
}
