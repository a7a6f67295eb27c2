// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Foundation
import JobTypes
import SystemdBus
import Testing

@testable import JobRules
@testable import electd_switch

@Suite("what electd-switch concludes from a unit's properties and files")
struct UnitFactsTests {
    @Test(
        "systemd says whether a service restarts, and the files only whether that was forbidden",
        arguments: [
            ("", "no", nil), ("Restart=always  # keep it up", "no", nil),
            ("[Install]\nRestart=always", "no", nil), ("Restart=allways", "no", nil),
            ("Restart=no", "no", "no"), ("Restart=no # never", "no", "no"),
            ("Restart=always", "always", "always"),
        ] as [(String, String, String?)]
    )
    func restart(line: String, reported: String, expected: String?) throws {
        let path: String = "/tmp/electd-unit.\(UUID())"
        try Data("[Service]\n\(line)\n".utf8).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        let facts = UnitFacts(
            of: "a.service",
            ["FragmentPath": .text(path), "Restart": .text(reported)]
        )
        #expect(facts.restart == expected.map { RestartPolicy($0) })
        #expect(facts.hasOwnRestart == (expected != nil))
        #expect(facts.restartsAfterKill == (expected == "always"))
    }

    @Test("the unit of a pod's quadlet is no escape, unlike one that starts a whole pod by hand")
    func pod() {
        let words: [BusValue] = "podman pod start --pod-id-file=/run/a".words.map(BusValue.text)
        let start: BusValue = .list([.list([.text("/usr/bin/podman"), .list(words)])])
        let causes: [String?] = ["/etc/containers/systemd/a.pod", ""].map { source in
            UnitFacts(of: "a-pod.service", ["SourcePath": .text(source), "ExecStart": start])
                .cgroupEscapeCause
        }
        #expect(causes == [nil, "podman start"])
    }
}
