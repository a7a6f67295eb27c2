// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Foundation
import JobRules
import JobTypes
import Testing

@testable import electd_switch

@Suite("the files of electd-switch")
struct SwitchDirectoryTests {
    @Test(
        "no other file keeps the fence from its services",
        arguments: ["garbage", "pipe", "directory"]
    )
    func damaged(kind: String) throws {
        let root: String = "/tmp/electd-files.\(UUID())"
        let runtime: String = "\(root)/electd"
        try FileManager.default.createDirectory(
            atPath: SwitchFile.directory(runtime: runtime),
            withIntermediateDirectories: true
        )
        defer { try? FileManager.default.removeItem(atPath: root) }
        let files = try SwitchDirectory(runtime: runtime)
        let promotion: UnitName = "db-primary.service"
        try files.write(.units, [promotion])
        try files.write(.fence, Fence(implied: [promotion: ["db.service"]]))
        try files.mark(promotion, .finished("1"))
        let others: [SwitchFile] = [
            .containers, .notes, .opening, .permitted, .following, .leaderEnvironment,
            .followerEnvironment,
        ]
        for path in others.map({ $0.path(runtime: runtime) }) {
            switch kind {
            case "pipe": try #require(unsafe mkfifo(path, 0o600) == 0)
            case "directory": try #require(unsafe mkdir(path, 0o700) == 0)
            default:
                try Data("-1 99999999999999999999 a\n".utf8 + [0, 0xFF]).write(
                    to: URL(filePath: path)
                )
            }
        }
        let services: [UnitName] = files.state.servicesToFence
        #expect(services == ["db.service"])
    }
}
