// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Session

@Suite("Introductions")
struct IntroductionTests {
    private enum Offset {
        static let oldestVersion = 0
        static let newestVersion = 1
        static let nameLength = 2
        static let name = 3
        static let keyFlags = 65
    }

    @Test("the name and the versions of a host are read back")
    func introduction() {
        let longest = String(repeating: "x", count: 63)
        for name in ["a", "db-1.example.org", longest] {
            let sent = Introduction(name: name, versions: SessionNetwork.versions)
            #expect(sent.bytes.count == Introduction.bytesCount)
            #expect(Introduction(bytes: sent.bytes) == sent)
        }
    }

    @Test("only the flag 2 announces a newer key", arguments: [UInt8](0...3))
    func newerKey(flags: UInt8) {
        var bytes = Introduction(name: "db1", versions: SessionNetwork.versions).bytes
        bytes[Offset.keyFlags] = flags
        #expect(Introduction(bytes: bytes)?.hasNewerKey == (flags >= 2))
    }

    @Test("an introduction with an invalid length, name or range of versions is rejected")
    func badIntroduction() {
        let good = Introduction(name: "db1", versions: SessionNetwork.versions).bytes
        func isRefused(_ change: (inout [UInt8]) -> Void) -> Bool {
            var bytes = good
            change(&bytes)
            return Introduction(bytes: bytes) == nil
        }
        #expect(!isRefused { _ in })
        #expect(!isRefused { $0[Offset.keyFlags] = 0b1001 }, "unknown flags are ignored")
        #expect(isRefused { $0.removeLast() })
        #expect(isRefused { $0.append(0) })
        #expect(isRefused { $0[Offset.oldestVersion] = 3 })
        #expect(isRefused { $0[Offset.nameLength] = 0 })
        #expect(isRefused { $0[Offset.nameLength] = 4 })
        #expect(isRefused { $0[Offset.nameLength] = 64 })
        #expect(isRefused { $0[Offset.nameLength] = 255 })
        // A name must not begin with a hyphen or a dot, because it is used in file names and
        // on command lines.
        for byte in [0, 10, 32, 45, 46, 47, 64, 95, 127, 200] as [UInt8] {
            #expect(isRefused { $0[Offset.name] = byte }, "byte \(byte)")
        }
        #expect(isRefused { $0.swapAt(Offset.oldestVersion, Offset.newestVersion) })
    }
}
