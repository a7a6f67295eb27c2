// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux

/// Finds the local file systems that only the leader's units require. They must become leader units
/// too: systemd would otherwise mount them wherever such a unit is asked to start, even behind a closed
/// gate, and never unmount them, which corrupts a shared disk.
///
/// This reads the unit files, because systemd knows only the units that it has loaded, and a gate
/// must be there before the first start.
struct RequiredMounts {
    /// A file system, as its line in fstab or its unit file describes it.
    struct Definition {
        var type: String
        /// The paths that it needs in turn, such as the source of a bind mount.
        var paths: [String]
        /// Whether it is mounted only if a unit asks for it, as with `noauto`.
        var isOnDemand: Bool
    }

    /// The settings for which systemd requires the mounts of a path, each with the directory to which
    /// the path is relative; see "Implicit Dependencies" in systemd.exec(5) and its siblings.
    private static let pathSettings: [String: String] = [
        "RequiresMountsFor": "", "WorkingDirectory": "", "RootDirectory": "", "RootImage": "",
        "StateDirectory": "/var/lib/", "CacheDirectory": "/var/cache/",
        "LogsDirectory": "/var/log/",
        "ConfigurationDirectory": "/etc/", "ListenStream": "", "ListenDatagram": "",
        "ListenSequentialPacket": "", "ListenFIFO": "", "PathExists": "", "PathExistsGlob": "",
        "PathChanged": "", "PathModified": "", "DirectoryNotEmpty": "", "What": "", "Volume": "",
    ]

    private let files: UnitFiles
    /// The mounts that may become the leader's.
    private let candidates: [UnitName]

    init(_ files: UnitFiles) {
        self.files = files
        candidates = files.mounts.filter { mount, definition in
            definition.isOnDemand && !files.hasAutomount(mount) && !files.isOnNetwork(mount)
        }.keys.sorted()
    }

    /// The mounts that the leader's units require, and that no other unit may need.
    func owned(by set: UnitSet) -> [UnitName] {
        let job: Set<UnitName> = Set(set.leader.units + [set.leader.target])
        var owned: [UnitName] = search(from: set.leader.units, next: required(by:)).units
        guard !owned.isEmpty else { return [] }
        // A `noauto` file system that nothing asks for does not need the one above it.
        let unused: [UnitName] = candidates.filter { mount in
            !files.facts.keys.contains { $0 != mount && mayNeed($0, mount) }
        }
        while true {
            // A template does not run by itself, so its known instances speak for it.
            let inside: Set<UnitName> = job.union(job.map(\.template)).union(owned + unused)
            let shared: [UnitName] = owned.filter { mount in
                files.facts.keys.contains { !inside.contains($0) && mayNeed($0, mount) }
            }
            if shared.isEmpty { return owned }
            owned.removeAll(where: shared.contains)
        }
    }

    /// The candidates that systemd is certain to mount before it starts the unit.
    func required(by unit: UnitName) -> [UnitName] {
        candidates.filter { mount in
            let isNamed: Bool =
                files.facts[unit]?.needs.contains(mount) == true
                && files.facts[mount]?.dependents.contains(unit) == true
            let isAbove: Bool = paths(of: unit).contains { $0.hasPrefix("\(mount.mountPoint)/") }
            return mount != unit && (isNamed || isAbove)
        }
    }

    /// Whether the unit may ask for the mount. Any mention of a path counts, because a unit that
    /// requires a mount of the leader can no longer run on the followers.
    private func mayNeed(_ unit: UnitName, _ mount: UnitName) -> Bool {
        guard let facts = files.facts[unit] else { return false }
        let point: String = "\(mount.mountPoint)/"
        let text: UnitText = files.texts[unit] ?? UnitText(files: [])
        // A name that begins with an unknown specifier would match every mount.
        let named: [UnitName] = (UnitFacts.starts + UnitFacts.stopsWith).flatMap(text.words)
            .map { unit.isTemplate ? $0 : $0.replacing("%i", with: unit.argument ?? "") }
            .filter { !$0.hasPrefix("%") }.map { UnitName($0) }
        return (facts.needs + facts.dependsOn + named).contains { $0.matches(mount) }
            || (paths(of: unit) + text.mentionedPaths.map { expanded($0, for: unit) }).contains {
                path in
                let known: Substring = path.prefix { $0 != "%" }
                let isOpen: Bool = path.contains("%") && known.count > 1
                return known.hasPrefix(point) || (isOpen && point.hasPrefix(known))
            }
    }

    /// The paths that the unit needs, each with a slash at its end.
    private func paths(of unit: UnitName) -> [String] {
        let settings: [String] = Self.pathSettings.flatMap { key, directory in
            (files.texts[unit]?.paths(key) ?? []).map { directory + $0 }
        }
        let ofMount: [String] = files.mounts[unit].map { $0.paths + [unit.mountPoint] } ?? []
        return (settings + ofMount).map { expanded($0, for: unit) }
    }

    /// Replaces the specifiers that are usual in paths, as far as the unit's name gives their values.
    private func expanded(_ path: String, for unit: UnitName) -> String {
        guard path.contains("%") else { return path + "/" }
        var values: [String: String] = ["%S": "/var/lib", "%C": "/var/cache", "%L": "/var/log"]
        if let argument = unit.argument, !unit.isTemplate {
            let plain: String = UnitName.unescaped(argument)
            values.merge(["%i": argument, "%I": plain, "%f": "/\(plain)"]) { $1 }
        }
        return values.reduce(path) { $0.replacing($1.key, with: $1.value) } + "/"
    }
}
