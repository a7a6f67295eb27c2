// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Linux

@Suite("file systems that are not mounted yet")
struct MountPointTests {
    private static let state = "/var/lib/electd"
    private static let root = "21 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw"
    private static let variable = "22 21 8:2 / /var rw - ext4 /dev/sda2 rw"

    @Test(
        "a mount counts, unless the sandbox of a service has mounted the directory on itself",
        arguments: [
            ([root], false),
            ([root, "30 21 8:3 / /var/lib/electd rw - ext4 /dev/sdb1 rw"], true),
            ([root, "30 21 8:1 /var/lib/electd /var/lib/electd rw - ext4 /dev/sda1 rw"], false),
            ([root, variable, "30 22 8:2 /lib/electd /var/lib/electd rw - ext4 x rw"], false),
            // A subvolume, or a directory that a user has mounted there.
            ([root, "30 21 8:1 /@/var/lib/electd /var/lib/electd rw - btrfs x rw"], true),
            ([root, variable, "30 22 8:2 /old/electd /var/lib/electd rw - ext4 x rw"], true),
            // First the sandbox, then the late disk.
            (
                [
                    root, "30 21 8:1 /var/lib/electd /var/lib/electd rw - ext4 x rw",
                    "31 30 8:3 / /var/lib/electd rw - ext4 /dev/sdb1 rw",
                ], true
            ),
        ]
    )
    func mounted(lines: [String], isMounted: Bool) {
        let missing = MountPoint.nearestUnmounted(
            above: Self.state,
            in: lines.joined(separator: "\n"),
            hasUnit: { $0 == Self.state }
        )
        #expect(missing == (isMounted ? nil : Self.state))
    }

    @Test("the nearest directory with a mount unit counts")
    func nearest() {
        func missing(_ units: String...) -> String? {
            MountPoint.nearestUnmounted(above: Self.state, in: Self.root) { units.contains($0) }
        }
        #expect(missing() == nil)
        #expect(missing("/var", "/var/lib") == "/var/lib")
    }

    @Test(
        "a path is escaped like systemd-escape(1)",
        arguments: [
            ("/var/lib/electd", "var-lib-electd"), ("/srv/my-disk", "srv-my\\x2ddisk"),
            ("/srv/.a b", "srv-.a\\x20b"), ("/.a", "\\x2ea"), ("/srv//a/", "srv-a"), ("/", "-"),
            ("none", "none"),
        ]
    )
    func escaped(path: String, name: String) {
        #expect(MountPoint.escaped(path) == name)
    }
}
