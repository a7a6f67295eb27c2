// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Foundation
import JobTypes
import Testing

@testable import electd_switch

@Suite("the words of a drop-in that may be meant to attach a unit")
struct UnitTextTests {
    private func named(in text: String) throws -> [String] {
        let path = "/tmp/electd-drop-in.\(UUID())"
        try Data(text.utf8).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        return UnitText(files: [path]).possibleNames.map(\.text)
    }

    @Test(
        "a name is found however wrong its line is",
        arguments: [
            "wants=job.service", "Want=job.service", "Wants job.service", "job.service",
            "Wants=a.service,job.service", "Wants=\"job.service\"", "Wants=job.service;",
            "Wants=job.service#", "Wants=/etc/systemd/system/job.service",
            "Wants=a.service\u{A0}job.service", "Wants=a.service \\ \n job.service",
            "Wants=a.service \\\n job.service \\", "[Install]\nWants=job.service\r",
            "Wants=a.service # the app\nWants=job.service", "[X-Notes]\nA=[b]\n[Unit]\njob.service",
        ]
    )
    func found(lines: String) throws {
        #expect(try named(in: "[Unit]\n\(lines)\n").contains("job.service"))
    }

    @Test(
        "comments, descriptions and other dependencies attach nothing",
        arguments: [
            "# Wants=job", "Wants=a.service # the job", "Wants=a.service\t;old job", "Wants=#job",
            "Description=the job", "After=a.service \\\n job", "OnFailure=job", "X-Note=job",
            "[X-Notes]\nWants=job\njob",
        ]
    )
    func ignored(lines: String) throws {
        #expect(try !named(in: "[Unit]\n\(lines)\n").contains("job"))
    }

    @Test(
        "unusual names stay whole",
        arguments: ["job@%H", "srv-my\\x2ddata.mount", "electd-address@fd00::1-64.service"]
    )
    func whole(name: String) throws { #expect(try named(in: "Wants=\(name)").last == name) }
}
