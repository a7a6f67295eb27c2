// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux
import Testing

@Suite("the files of a process in /proc")
struct ProcessFilesTests {
    @Test("the values are those that the system calls give")
    func own() throws {
        let files = try #require(ProcessFiles(of: getpid()))
        #expect(files.parent == getppid() && files.session == getsid(0))
        #expect(files.users == [getuid(), geteuid(), geteuid(), geteuid()])
        #expect(ProcessFiles(of: -1) == nil)
    }

    @Test("the unique name of a process ends with its start time, as other releases have stored it")
    func startTime() throws {
        let stat = String(
            decoding: try File.contents("/proc/self/stat", limit: 4096),
            as: UTF8.self
        )
        let fields = try #require(stat.split(separator: ")").last).split(separator: " ")
        let name = try #require(ProcessStatus.uniqueName(of: getpid()))
        #expect(name.hasSuffix(" \(getpid()) \(fields[19])"))
    }
}
