// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux

/// A line of /etc/fstab, with the meaning that systemd.mount(5) gives to its options.
struct FstabLine {
    let type: String
    private let point: String
    private let options: [String]
    private let root: String

    static func all(below root: String) -> [FstabLine] {
        let text: String = contents(of: "\(root)/etc/fstab") ?? ""
        return text.split(whereSeparator: \.isNewline).compactMap { FstabLine($0, root: root) }
    }

    private init?(_ line: Substring, root: String) {
        let fields: [String] = String(line).words.map { $0.replacing("\\040", with: " ") }
        guard fields.count > 1, !fields[0].hasPrefix("#"), fields[1].hasPrefix("/") else {
            return nil
        }
        point = fields[1]
        type = fields.dropFirst(2).first ?? ""
        options = (fields.dropFirst(3).first ?? "").split(separator: ",").map(String.init)
        self.root = root
    }

    /// systemd names the unit after the real path of the mount point. The mounts of the boot are
    /// not looked up, because they cannot be the leader's, and one of them may hang.
    var unit: UnitName {
        let real: String = isMountedAtBoot ? root + point : SymbolicLink.resolve(root + point)
        return UnitName(mountAt: String(real.trimmingPrefix(root)))
    }

    var hasAutomount: Bool { options.contains("x-systemd.automount") }
    var requires: [UnitName] { units("x-systemd.requires=") }
    var after: [UnitName] { requires + units("x-systemd.after=") }
    var requiredBy: [UnitName] { units("x-systemd.required-by=") }
    /// The units that pull the mount in.
    var neededBy: [UnitName] { requiredBy + units("x-systemd.wanted-by=") }

    var isMountedAtBoot: Bool { !options.contains("noauto") && neededBy.isEmpty && !hasAutomount }
    var isRequiredAtBoot: Bool { isMountedAtBoot && !options.contains("nofail") }

    private func units(_ key: String) -> [UnitName] {
        options.filter { $0.hasPrefix(key) }.map { UnitName(String($0.dropFirst(key.count))) }
    }
}

extension UnitName {
    init(mountAt path: String) { self.init("\(MountPoint.escaped(path)).mount") }
}
