// SPDX-License-Identifier: Apache-2.0

// Small functions of the kernel, compared with other sources of the same information.

import FoundationEssentials
import Glibc
import Linux
import SystemPackage
import Testing

@Suite("The process and its host")
struct AccountTests {
    @Test("user and host name match the kernel's")
    func account() throws {
        #expect(effectiveUser() == geteuid())
        let name = try File.contents("/proc/sys/kernel/hostname", limit: 256)
        #expect(try hostName() + "\n" == String(decoding: name, as: UTF8.self))
    }

    @Test("a group has its ID, and an unknown group has none")
    func groups() throws {
        #expect(try groupID(named: "root") == 0)
        #expect(try groupID(named: "no-such-group") == nil)
    }

    @Test("a system error prints operation, subject and reason")
    func errors() {
        #expect(
            "\(SystemError("open", "/var/x", .noSpace))" == "open /var/x: No space left on device"
        )
        #expect("\(SystemError("getrandom", "", .ioError))" == "getrandom: Input/output error")
    }
}

@Suite("processors")
struct ProcessorsTests {
    @Test("a thread restricted to one processor stays there until released")
    func confines() throws {
        let before = try Processors(of: 0)
        #expect(before.count > 0)
        let one = before.first
        #expect(one.count == 1)
        try one.confine(0)
        #expect(try Processors(of: 0) == one)
        try before.confine(0)
        #expect(try Processors(of: 0) == before)
    }

    @Test("an unknown thread is an error")
    func noThread() throws {
        let all = try Processors(of: 0)
        // No process has the highest possible ID.
        #expect(throws: SystemError.self) { try Processors(of: .max) }
        #expect(throws: SystemError.self) { try all.confine(.max) }
    }
}

// The clock, the boot ID and the time namespace are compared with /proc.

@Suite("The boot clock")
struct BootClockTests {
    @Test("the clock never goes back")
    func neverBack() {
        var last = BootClock.now()
        #expect(last > 0)
        for _ in 0..<1000 {
            let now = BootClock.now()
            #expect(now >= last)
            last = now
        }
    }

    @Test("the boot ID is the kernel's")
    func bootID() throws {
        let bytes = try BootClock.bootID()
        let text = try File.contents("/proc/sys/kernel/random/boot_id", limit: 64)
        let digits = text.filter { $0 != UInt8(ascii: "-") && $0 != UInt8(ascii: "\n") }
        let printed = bytes.map { byte in (byte < 16 ? "0" : "") + String(byte, radix: 16) }
        #expect(printed.joined() == String(decoding: digits, as: UTF8.self))
    }

    @Test("the time namespace is the one that /proc shows")
    func namespace() throws {
        let link = try FileManager.default.destinationOfSymbolicLink(
            atPath: "/proc/self/ns/time"
        )
        #expect(link == "time:[\(try BootClock.timeNamespace())]")
    }
}
