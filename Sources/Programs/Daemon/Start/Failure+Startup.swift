// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import SystemPackage

// A `Failure` says why the daemon cannot start or continue. A restart helps only if its status is
// `failure`.

extension Failure {
    /// The error for a failed system call, with its `consequence` if given, and any known remedy.
    static func refused(_ error: SystemError, _ consequence: String = "") -> Failure {
        let message = consequence.isEmpty ? "\(error)" : "\(error): \(consequence)"
        return Failure(.failure, error.remedy.map { "\(message); \($0)" } ?? message)
    }
}

/// Makes a system call, and turns its error into `Failure.refused`.
func attempt<Value: ~Copyable>(
    _ call: @autoclosure () throws(SystemError) -> Value,
    else consequence: String = ""
) throws(Failure) -> Value {
    do { return try call() } catch { throw .refused(error, consequence) }
}

extension SystemError {
    fileprivate var remedy: String? {
        switch (operation, errno) {
        case (SystemError.bind, .addressInUse):
            "another program has that port, see 'ss -lunp'; a second electd needs its own Listen="
        case (SystemError.bind, .addressNotAvailable): "this host has no such address, see Listen="
        case (SystemError.bind, .operationNotSupportedByDevice):
            "this host has no such interface, or not yet, see Listen="
        case (SystemError.bind, .permissionDenied): "take a port above 1023"
        case (SystemError.makeDirectory, .permissionDenied):
            "create it for the user that electd runs as, or name another directory in [Paths]"
        case (_, .permissionDenied), (_, .notPermitted):
            "it must belong to the user that electd runs as"
        case (SystemError.makeDirectory, .noSuchFileOrDirectory):
            "the directory above it must exist"
        case (_, .noSpace): "free some space on that disk"
        case (_, .readOnlyFileSystem):
            "if the disk is writable, the sandbox of the service forbids it: run \(command: "systemctl edit electd") "
                + "and add the lines '[Service]' and 'ReadWritePaths=\(directory)'"
        default: nil
        }
    }

    private var directory: String {
        operation == SystemError.makeDirectory
            ? subject : FilePath(subject).removingLastComponent().string
    }
}
