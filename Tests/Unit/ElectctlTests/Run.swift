// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import FoundationEssentials
import Glibc
import Testing

/// Runs `electctl`. Returns its output and errors together, with its exit status in the last line.
///
/// - Parameters:
///   - arguments: the arguments as a shell reads them.
///   - environment: what the shell line has before the program.
///   - typing: the input of a person at a terminal; nil if there is no terminal.
///   - shell: the shell that runs the line.
func electctl(
    _ arguments: String,
    environment: String = "",
    typing: String? = nil,
    shell: String = "sh"
) throws -> String {
    // The program under test is built beside the tests.
    let tests = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
    let directory = tests.prefix(through: tests.lastIndex(of: "/") ?? tests.startIndex)
    var call = "\(environment) '\(directory)electctl' \(arguments)"
    let temporary = try TemporaryDirectory()
    if let typing {
        // script(1) runs it on a terminal, and exits with its status.
        let file = try temporary.replace("call", with: Array("\(call)\n".utf8))
        call = "echo '\(typing)' | script -qec 'sh \(file)' /dev/null"
    }
    let file = try temporary.replace("line", with: Array("\(call)\n".utf8))
    let command = "\(shell) '\(file)' 2>&1; echo \"exit $?\""
    let stream = try unsafe #require(unsafe popen(command, "r"))
    var bytes: [UInt8] = []
    while case let byte = unsafe fgetc(stream), byte != EOF { bytes.append(UInt8(byte)) }
    #expect(unsafe pclose(stream) == 0)
    // On a terminal, lines end with a carriage return and a newline.
    return String(decoding: bytes.filter { $0 != UInt8(ascii: "\r") }, as: UTF8.self)
}

/// A prefix for a command, so that the modes of files apply even to root, whose capabilities would
/// override them.
let withoutCapabilities =
    geteuid() == 0 ? "setpriv --bounding-set=-dac_override,-dac_read_search" : ""

func setMode(_ mode: mode_t, of path: String) {
    let result = unsafe chmod(path, mode)
    #expect(result == 0)
}
