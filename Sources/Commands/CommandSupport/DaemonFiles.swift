// SPDX-License-Identifier: Apache-2.0

// A host may run several daemons. The socket and the configuration file are named separately, so a
// command that uses one while the other is named must check that both belong to the same daemon.

import Config
package import Control
import ElectClient
import ElectTypes
import Linux

extension Configuration {
    /// The socket of the daemon that reads this file. A valid `Runtime=` is enough, because the
    /// daemon may be running while another line has a mistake.
    package static func socket(configuredIn file: String) throws(Failure) -> String {
        do { return try Configuration(readingFrom: file).socket } catch {
            guard let directory = error.runtimeDirectory else { throw Failure(error) }
            return RuntimeFile.socket.path(in: directory)
        }
    }

    /// Whether there is evidence that the socket belongs to another daemon. A different path is not
    /// enough, because `electd --runtime-dir` or a mount may have moved the socket.
    package func isForeign(socket other: String) -> Bool {
        if Self.isSameFile(other, socket) { return false }
        let directory = other.lastIndex(of: "/").map { String(other[...$0]) } ?? "./"
        if Self.isSameFile(directory, runtimeDirectory) { return false }
        // A status file in the configured directory shows that the daemon uses that directory, even
        // if it is stopped now.
        if FileSystem.exists(RuntimeFile.status.path(in: runtimeDirectory)) { return true }
        guard let status = try? PublicFiles(beside: other).lastStatus() else { return false }
        return status.cluster != clusterName
    }

    /// Refuses the default configuration if the operator has named the socket of another daemon.
    static func refuseDefault(beside socket: String) throws(Failure) {
        guard socket != Instance.current.socket,
            let standard = try? Configuration(readingFrom: nil),
            standard.isForeign(socket: socket)
        else { return }
        throw Failure(
            .usage,
            "\(socket) is not the socket of \(defaultPath): name the file of that daemon with --config"
        )
    }

    private static func isSameFile(_ one: String, _ other: String) -> Bool {
        guard let first = try? FileSystem.status(of: one),
            let second = try? FileSystem.status(of: other)
        else {
            return one == other
        }
        return FileIdentity(first) == FileIdentity(second)
    }
}
