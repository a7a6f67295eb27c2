// SPDX-License-Identifier: Apache-2.0

// Helpers for the tests of this directory: a temporary directory, and waiting without a race.

import FoundationEssentials
import Glibc
import Linux
import SystemPackage
import Testing

/// A temporary directory, which is removed with its contents at the end of the test.
final class Scratch {
    let path: String

    init() throws {
        let directory = FileManager.default.temporaryDirectory
        var name = Array("\(directory.path)/linux-XXXXXX".utf8CString)
        let made = unsafe mkdtemp(&name)
        try #require(unsafe made != nil)
        path = String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func file(_ name: String) -> String { "\(path)/\(name)" }
}

/// Waits until the descriptor is readable, for at most a minute, because the machine may be busy.
func waitUntilReadable(_ descriptor: FileDescriptor) throws {
    let poller = try Poller()
    try poller.add(descriptor, .readable, token: 1)
    let ready = try poller.wait(timeout: .seconds(60))
    try #require(!ready.isEmpty, "nothing came in a minute")
}

/// The message of an error that a call has thrown.
func sentence(of error: (any Error)?) -> String { error.map { "\($0)" } ?? "no error" }

/// The permissions of a path.
func mode(of path: String) throws -> UInt32 {
    var status = stat()
    try #require(unsafe stat(path, &status) == 0)
    return status.st_mode & 0o7777
}
