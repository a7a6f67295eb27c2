// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import SystemPackage

/// File systems that systemd knows and has not mounted yet.
public enum MountPoint {
    /// The nearest directory, from `path` upwards, that has a mount unit but is not mounted.
    public static func nearestUnmounted(above path: String) -> String? {
        let mounts = (try? File.contents("/proc/self/mountinfo", limit: 1 << 20)) ?? []
        return nearestUnmounted(
            above: path,
            in: String(decoding: mounts, as: UTF8.self),
            hasUnit: hasUnit
        )
    }

    /// - Parameter mounts: the lines of proc_pid_mountinfo(5).
    static func nearestUnmounted(
        above path: String,
        in mounts: String,
        hasUnit: (String) -> Bool
    ) -> String? {
        let mounts = mounts.split(separator: "\n").compactMap(Mount.init)
        var point = FilePath(path).lexicallyNormalized()
        while point.string != "/", !point.isEmpty {
            if hasUnit(point.string) {
                return isMounted(at: point, mounts) ? nil : point.string
            }
            point.removeLastComponent()
        }
        return nil
    }

    /// Whether a real file system is mounted at `point`. A service's sandbox bind-mounts
    /// directories onto themselves, which does not count. Such a mount shows the same directory of
    /// the same device as the mount above it.
    private static func isMounted(at point: FilePath, _ mounts: [Mount]) -> Bool {
        let above = mounts.filter { $0.point != point && point.starts(with: $0.point) }
            .max { $0.point.components.count < $1.point.components.count }
        return mounts.contains { mount in
            guard mount.point == point else { return false }
            guard let above, above.device == mount.device else { return true }
            var below = point
            _ = below.removePrefix(above.point)
            return mount.root != above.root.appending(below.components)
        }
    }

    private static func hasUnit(_ point: String) -> Bool {
        let name = "\(escaped(point)).mount"
        return ["/etc/systemd/system", "/run/systemd/generator", "/run/systemd/system"]
            .contains { (try? FileIdentity("\($0)/\(name)")) != nil }
    }

    /// Escapes a path for use in a unit's name, as `systemd-escape --path` does.
    package static func escaped(_ path: String) -> String {
        let relative = path.split(separator: "/").joined(separator: "/")
        var name = ""
        for (index, byte) in relative.utf8.enumerated() {
            switch byte {
            case UInt8(ascii: "/"): name += "-"
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: ":"), UInt8(ascii: "_"):
                name.unicodeScalars.append(Unicode.Scalar(byte))
            case UInt8(ascii: ".") where index > 0: name += "."
            default:
                name += "\\x" + byte.hex
            }
        }
        return name.isEmpty ? "-" : name
    }
}

/// A line such as `36 35 98:0 /electd /var/lib/electd rw …`.
private struct Mount {
    let device: Substring
    /// The directory of the device that is mounted.
    let root: FilePath
    let point: FilePath

    init?(_ line: Substring) {
        let words = line.split(separator: " ")
        guard words.count > 4 else { return nil }
        device = words[2]
        root = FilePath(String(words[3]))
        point = FilePath(String(words[4]))
    }
}
