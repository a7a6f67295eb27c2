// SPDX-License-Identifier: Apache-2.0

import Glibc

// Writing to the terminal and to files.

/// Prints a line and flushes it at once, because a trap may follow.
func printLine(_ line: String) {
    print(line)
    fflush(nil)
}

/// Writes to standard error, without adding a newline.
func printError(_ text: String) {
    let bytes = Array(text.utf8)
    _ = unsafe write(STDERR_FILENO, bytes, bytes.count)
}

/// Creates or replaces a file.
func writeFile(_ text: String, to path: String) throws(CommandFailure) {
    guard let file = unsafe fopen(path, "w") else { throw lastSystemError(at: path) }
    let isWritten = unsafe fputs(text, file) != EOF
    let isClosed = unsafe fclose(file) != EOF
    guard isWritten, isClosed else { throw lastSystemError(at: path) }
}

private func lastSystemError(at path: String) -> CommandFailure {
    let code = errno
    let reason = unsafe strerror(code).map { unsafe String(cString: $0) } ?? "error \(code)"
    return CommandFailure("\(path): \(reason)")
}
