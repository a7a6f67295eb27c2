// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import ForkIsolation
import Glibc
import JobRules
import JobTypes
import Testing

@testable import electd_switch

@Suite("killing the processes of units by their control groups", .startsProcesses)
struct ControlGroupsTests {
    /// A tree as the kernel shows it before Linux 5.14: there is no `cgroup.kill`.
    private let root: String

    init() throws {
        var name = Array("/tmp/electd-groups.XXXXXX".utf8CString)
        let isMade = unsafe mkdtemp(&name) != nil
        try #require(isMade)
        root = String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    private func shell(_ command: String) { _ = unsafe system(command) }

    private func group(_ path: String, _ process: pid_t) {
        shell("mkdir -p '\(root)/\(path)' && echo \(process) >'\(root)/\(path)/cgroup.procs'")
    }

    @Test("units are found in nested slices, but not in containers that have their own units")
    func found() throws {
        defer { shell("rm -r \(root)") }
        group("system.slice/system-job.slice/job@a.service/inner", .max)
        group("machine.slice/box.scope/system.slice/other.service", .max)
        group("system.slice/_memory.service", .max)
        func populated(_ units: UnitName...) -> Set<UnitName> {
            ControlGroups(of: units, below: [root]).populated
        }
        #expect(populated("job@a.service") == ["job@a.service"])
        #expect(populated("job@.service", "memory.service") == ["job@a.service", "memory.service"])
        #expect(populated("other.service", "absent.service").isEmpty)
    }

    @Test("a group is killed if the kernel says that it has processes, even if none can be listed")
    func unlisted() {
        defer { shell("rm -r \(root)") }
        let group = "\(root)/system.slice/job.service"
        shell(
            "mkdir -p \(group) && cd \(group) && touch cgroup.kill && echo populated 1 >cgroup.events"
        )
        #expect(ControlGroups(of: ["job.service"], below: [root]).kill() == ["job.service"])
        #expect(contents(of: "\(group)/cgroup.kill") == "1")
    }

    @Test("in a shared scope, a known process is not read, and others are judged by their ancestry")
    func sharedScope() throws {
        defer { shell("rm -r \(root)") }
        group("a.scope/unreadable", .max)
        group("a.scope/test", getpid())
        func processes(known: pid_t) -> [pid_t] {
            var work = EscapedWork()
            work.moved = [MovedProcesses(scope: "a.scope", unit: "a.service", known: [known])]
            return ControlGroups(of: ["a.service"], escapedWork: work, below: [root]).processes
        }
        #expect(processes(known: .max) == [.max])
        #expect(processes(known: getppid()) == [getpid()])
        let own = try #require(MovedProcesses.Process(reading: getpid()))
        #expect(own.session == getsid(0))
    }

    @Test("without cgroup.kill every process is killed")
    func killed() throws {
        defer { shell("rm -r \(root)") }
        var child: pid_t = 0
        var arguments: [UnsafeMutablePointer<CChar>?] = unsafe [strdup("sleep"), strdup("60"), nil]
        let spawned = unsafe posix_spawnp(&child, "sleep", nil, nil, &arguments, nil)
        try #require(spawned == 0)
        group("system.slice/job.service/inner", child)
        ControlGroups(of: ["job.service"], below: [root]).kill()
        var status: Int32 = 0
        let ended = unsafe waitpid(child, &status, 0)
        #expect(ended == child)
        #expect(status & 0x7f == SIGKILL)
    }
}
