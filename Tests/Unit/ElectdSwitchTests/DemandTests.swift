// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Foundation
import JobRules
import JobTypes
import SystemdBus
import Testing

@testable import electd_switch

@Suite("whether a host needs the helpers")
final class DemandTests {
    private let root: String = "/tmp/electd-demand.\(UUID())"
    private let web: Instance = Instance(name: "web")
    private let address: UnitName = "electd-address@10.0.0.1-24.service"
    private var evidence: Demand.Evidence

    init() {
        evidence = Demand.Evidence { [root] in UnitFiles(root: root, includesGenerated: true) }
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func demand(of instance: Instance = .default) -> Demand {
        Demand(of: instance, evidence)
    }

    private func write(_ text: String, to path: String) throws {
        let file: URL = URL(filePath: root + path)
        try FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(),
            withIntermediateDirectories: true
        )
        try Data(text.utf8).write(to: file)
    }

    private func load(_ property: String, _ value: String, into side: Side = .leader) {
        evidence.targets[side.target, default: [:]][property] = .list([.text(value)])
    }

    @Test("the packaged units need no helper")
    func packagedUnits() throws {
        let packaged: URL = URL(
            filePath: "../../../Packaging/systemd",
            relativeTo: URL(filePath: #filePath)
        )
        let directory: String = "\(root)/usr/lib/systemd"
        try FileManager.default.createDirectory(
            atPath: directory,
            withIntermediateDirectories: true
        )
        try FileManager.default.copyItem(atPath: packaged.path, toPath: "\(directory)/system")
        #expect(evidence.files().texts["electd-guard.service"]?.isEmpty == false)
        #expect(demand() == .unused)
    }

    @Test(
        "a unit that systemd has tied to a target counts, and no file is read",
        arguments: ["Wants", "Requires", "Upholds", "ConsistsOf", "BoundBy", "RequisiteOf"],
        Side.allCases.map(\.rawValue)
    )
    func loadedUnit(property: String, side: String) throws {
        load(property, "a.service", into: try #require(Side(rawValue: side)))
        evidence.files = { [root] in
            Issue.record("the files were read")
            return UnitFiles(root: root)
        }
        #expect(demand() == .used)
    }

    @Test("a vital unit counts, so that electd-switch can report it")
    func vitalUnit() {
        load("ConsistsOf", "ssh.service")
        #expect(demand() == .used)
    }

    @Test(
        "each gate of the generator counts for its own cluster, because nothing else would open it",
        arguments: [
            ("a.service", "", false, false),
            ("a.service", "Wants=electd-address@10.0.0.1-24.service", true, false),
            ("a@.service", "Requires=electd-address@10.0.0.1-24.service", true, false),
            ("electd-leader@web.target", "Wants=electd-address@10.0.0.1-24.service", false, true),
        ]
    )
    func gate(unit: String, line: String, meansDefault: Bool, meansWeb: Bool) throws {
        let units: String = "/etc/systemd/system"
        try write("WantedBy=electd-leader.target", to: "\(units)/electd-address@.service")
        try write(line, to: "\(units)/\(unit)")
        Generator(root: root).write(to: root)
        for (instance, isUsed) in [(Instance.default, meansDefault), (web, meansWeb)] {
            evidence.gated = GateFiles(instance: instance, directories: [], generated: root).blocked
            #expect(demand(of: instance) == (isUsed ? .used : .unused))
        }
    }

    @Test("a virtual IP that is still loaded counts only if a target wants it")
    func virtualIP() {
        load("ConsistsOf", address.text)
        #expect(demand() == .unused)
        load("Wants", address.text)
        #expect(demand() == .used)
    }

    @Test(
        "any line in a drop-in of a target counts, except for a comment",
        arguments: ["Wants=a.servcie", "Description=Stay awake", "a.service", "# Wants=a.service"]
    )
    func editedTarget(line: String) throws {
        try write("[Unit]\n\(line)\n", to: "/override.conf")
        load("DropInPaths", "\(root)/override.conf")
        #expect(demand() == (line.hasPrefix("#") ? .unused : .used))
    }

    @Test(
        "a file counts wherever it is, although systemd has not loaded it",
        arguments: [
            "/etc/systemd/system/a.service", "/run/systemd/system/a.service.d/b.conf",
            "/usr/lib/systemd/system/a@.service", "/run/systemd/generator.late/a.service",
            "/etc/systemd/system/electd-backup.service", "/run/systemd/transient/a.service",
        ]
    )
    func newFile(path: String) throws {
        try write("# PartOf=electd-leader.target", to: path)
        #expect(demand() == .unused)
        try write("PartOf=electd-leader.target", to: path)
        #expect(demand() == .used)
    }

    @Test(
        "a line counts only for the clusters that it can mean",
        arguments: [
            ("After=electd-follower.target", true, false),
            ("Requires=electd-address@10.0.0.1-24.service", true, false),
            ("EnvironmentFile=/run/electd-switch/leader.env", true, false),
            ("ConditionPathExists=%t/electd@web-switch/permitted", false, true),
            ("PartOf=electd-leader@%i.target", false, true),
            ("EnvironmentFile=/run/electd@%i-switch/leader.env", false, true),
            ("PartOf=electd-leader@db.target", false, false),
            ("Environment=ELECTD_SOCKET=/run/electd@%i/electd.sock", false, false),
            ("WantedBy=electd-online.target", false, false),
        ]
    )
    func mention(line: String, meansDefault: Bool, meansWeb: Bool) throws {
        try write(line, to: "/etc/systemd/system/a@.service")
        #expect(demand() == (meansDefault ? .used : .unused))
        #expect(demand(of: web) == (meansWeb ? .used : .unused))
    }

    @Test("a detached unit counts until it has stopped, but the empty target does not")
    func detachedUnit() {
        evidence.listed = [Side.leader.target: .active, "a.service": .deactivating]
        #expect(demand() == .detached)
        evidence.listed["a.service"] = .failed
        #expect(demand() == .unused)
    }
}
