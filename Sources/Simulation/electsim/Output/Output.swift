// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import Glibc

/// Prints a line and flushes it, because a trap may follow.
func printLine(_ line: String) {
    print(line)
    fflush(nil)
}

func complain(_ line: String) {
    let bytes = Array((line + "\n").utf8)
    _ = unsafe write(STDERR_FILENO, bytes, bytes.count)
}

func write(_ text: String, to path: String) throws {
    guard let file = unsafe fopen(path, "w") else { throw Failure("\(path): \(reason(errno))") }
    let written = unsafe fputs(text, file)
    let closed = unsafe fclose(file)
    if written < 0 || closed != 0 { throw Failure("\(path): \(reason(errno))") }
}

private func reason(_ code: Int32) -> String {
    unsafe strerror(code).map { unsafe String(cString: $0) } ?? "error \(code)"
}
