// SPDX-License-Identifier: Apache-2.0

package import JobTypes

extension UnitName {
    /// The directory for which a mount unit stands, as `systemd-escape --unescape --path` prints it.
    package var mountPoint: String {
        "/" + Self.unescaped(stem).drop { $0 == "/" }
    }

    /// The unit that mounts this one on demand, if the host has such a unit.
    package var automount: UnitName { "\(stem).automount" }

    /// Why a host may lack this mount unit. A hyphen in the name stands for a slash, so the usual
    /// mistake shows in the mount point.
    package var missingMountHint: String {
        let hint: String = "/etc/fstab has no line for \(mountPoint)"
        return stem.contains("-") ? hint + #", and a hyphen in a path is written \x2d"# : hint
    }

    /// Reverses the escaping of a path in a unit's name; see systemd.unit(5).
    private static func unescaped(_ text: String) -> String {
        var bytes: [UInt8] = []
        var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            let digits = String(decoding: rest.dropFirst().prefix(2), as: UTF8.self)
            if byte == UInt8(ascii: "\\"), let escaped = UInt8(digits, radix: 16) {
                bytes.append(escaped)
                rest = rest.dropFirst(3)
            } else {
                bytes.append(byte == UInt8(ascii: "-") ? UInt8(ascii: "/") : byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
