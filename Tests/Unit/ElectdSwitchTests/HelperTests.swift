// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Foundation
import JobRules
import JobTypes
import Testing

@testable import electd_switch

/// Each test begins with the packaged units, on a host that also has the enabled instance `web`.
@Suite("whether the generator starts the helpers")
final class HelperTests {
    private let root: String = "/tmp/electd-helpers.\(UUID())"
    private let web: Instance = Instance(name: "web")

    init() throws {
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
        try write("", to: "multi-user.target")
        try write("", to: "multi-user.target.wants/electd@web.service")
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    /// The clusters whose daemon wants its electd-switch.
    private var started: [String] {
        let dropIns: [UnitName: [DropIn]] = Generator(root: root).dropIns
        return [Instance.default, web].filter { instance in
            dropIns[UnitName(instance.unit(.daemon)), default: []].contains {
                $0.text.contains("Wants=\(instance.unit(.electdSwitch))\n")
            }
        }.map(\.description)
    }

    /// A relative path is below /etc/systemd/system.
    private func write(_ text: String, to path: String) throws {
        let directory: String = path.hasPrefix("/") ? "" : "/etc/systemd/system/"
        let file: URL = URL(filePath: root + directory + path)
        try FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(),
            withIntermediateDirectories: true
        )
        try Data(text.utf8).write(to: file)
    }

    @Test("the packaged units need no helper")
    func packagedUnits() {
        #expect(UnitFiles(root: root).texts["electd-guard.service"]?.isEmpty == false)
        #expect(started.isEmpty)
    }

    @Test("the path unit watches for the drop-in that the generator writes")
    func watchedFile() throws {
        try write("WantedBy=electd-leader.target", to: "a.service")
        Generator(root: root).write(to: root)
        let watched: String = try #require(
            UnitFiles(root: root).texts["electd-helpers.path"]?["PathExists"]
        )
        let path: String = watched.replacing("/run/systemd/generator", with: root)
        #expect(FileManager.default.fileExists(atPath: path))
    }

    @Test(
        "each way of attaching a unit counts for its own cluster",
        arguments: [
            ("electd-leader.target.wants/a.service", "", "default"),
            ("electd-follower.target.wants/a.service", "", "default"),
            ("electd-leader.target.wants/ssh.service", "", "default"),
            ("electd-leader.target.wants/electd-address@10.0.0.1-24.service", "", "default"),
            ("a.service", "WantedBy=electd-leader.target", "default"),
            ("a@.service", "Requires=electd-address@10.0.0.1-24.service", "default"),
            ("electd-backup.service", "After=electd-leader.target", "default"),
            ("/etc/fstab", "tmpfs /srv tmpfs x-systemd.wanted-by=electd-leader.target", "default"),
            ("/etc/containers/systemd/a.container", "WantedBy=electd-leader.target", "default"),
            ("a.service.d/zz-electd.conf", "", "default"),
            ("/run/systemd/system/a.service.d/zz-electd@web.conf", "", "web"),
            ("electd-leader@.target.d/a.conf", "Wants=a@%i.service", "web"),
            (
                "electd-leader@web.target.d/a.conf", "Wants=electd-address@10.0.0.1-24.service",
                "web"
            ),
        ]
    )
    func attachment(path: String, text: String, cluster: String) throws {
        try write(text, to: path)
        #expect(started == [cluster])
    }

    @Test(
        "any line in a drop-in of a target counts, except for a comment",
        arguments: ["Wants=a.servcie", "Description=Leader", "a.service", "# Wants=a.service"]
    )
    func editedTarget(line: String) throws {
        try write("[Unit]\n\(line)\n", to: "electd-leader.target.d/override.conf")
        #expect(started == (line.hasPrefix("#") ? [] : ["default"]))
    }

    @Test(
        "a line of a unit counts only for the clusters that it can mean",
        arguments: [
            ("After=electd-follower.target", ["default"]),
            ("EnvironmentFile=/run/electd-switch/leader.env", ["default"]),
            ("ConditionPathExists=%t/electd@web-switch/permitted", ["web"]),
            ("PartOf=electd-leader@%i.target", ["web"]),
            ("EnvironmentFile=/run/electd@%i-switch/leader.env", ["web"]),
            ("PartOf=electd-leader@db.target", []),
            ("Environment=ELECTD_SOCKET=/run/electd@%i/electd.sock", []),
            ("WantedBy=electd-online.target", []),
            ("# PartOf=electd-leader.target", []),
        ] as [(String, [String])]
    )
    func mention(line: String, clusters: [String]) throws {
        try write(line, to: "a@.service")
        #expect(started == clusters)
    }
}
