// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Election
import Linux
import StateStore

/// Plans and writes the configuration and key for `electctl create` and `electctl join`.
///
/// These commands only add what is missing, write each file atomically, and refuse to contradict
/// existing files. They can therefore be interrupted at any point, and repeated.
struct HostSetup: ~Copyable {
    let options: SetupOptions
    let files: SetupFiles
    let state: HostState?
    let keys: [ClusterKey]?
    var additions: [(key: ConfigurationKey, value: String)] = []
    /// Whether the files of a failed `join` contradict this command, and must be set aside first.
    private(set) var isOutdated = false
    /// Whether files that contradict this command only set `isOutdated`, instead of causing an
    /// error.
    private let mayStartOver: Bool
    /// A lock that keeps two concurrent setup commands from writing different keys.
    private let lock: Directory?

    /// The configuration before the additions.
    var configuration: Configuration { files.configuration }

    var name: String { state?.name ?? configuration.nodeName }

    private var hasFile: Bool { (try? FileIdentity(files.mainFile)) != nil }

    /// Whether settings are written to files; false in a container configured by variables alone.
    var usesFiles: Bool { hasFile || options.file.config != nil || Configuration.variables.isEmpty }

    /// - Parameter correcting: whether a host that never was a member may get another name, key or
    ///   cluster.
    init(_ cluster: String, _ options: SetupOptions, correcting: Bool = false) throws(Failure) {
        let files = try SetupFiles(path: options.file.path(), cluster: cluster, name: options.name)
        if let objection = files.cloneError { throw Failure(.refused, objection) }
        let found = files.configuration
        try found.requireWritableDefaults(for: options.file)
        let directory = try Self.acquireLock(beside: KeyFile.ownCredential ?? found.clusterKeyPath)
        let state = try found.hostState()
        let keys = try found.clusterKeys()
        self.options = options
        self.files = files
        self.state = state
        self.keys = keys
        mayStartOver = correcting && (state?.isNewcomer ?? true)
        lock = directory
    }

    /// Takes the setup lock on a private subdirectory, because any user could lock the key's
    /// directory itself. Returns nil if that cannot be created, as beside a read-only key.
    private static func acquireLock(beside key: String) throws(Failure) -> Directory? {
        let path: String
        do { path = try SetupFiles.directory(of: key).path + "/.lock" } catch {
            throw Failure(error)
        }
        guard let directory = try? Directory.create(path, mode: 0o700) else { return nil }
        do { try directory.lock() } catch {
            if case .locked(_, let holder) = error {
                let process = holder.map { " as process \($0)" } ?? ""
                throw Failure(
                    .refused,
                    "another \(command: "electctl create") or 'join' runs\(process); wait for it"
                )
            }
        }
        return consume directory
    }

    /// Compares the host with the command, and notes what is missing.
    mutating func plan(for cluster: String) throws(Failure) {
        if state?.member == nil, let problem = configuration.addressProblem {
            throw Failure(.configuration, problem.description)
        }
        try checkState(for: cluster)
        try planSetting(.clusterName, cluster, has: configuration.clusterName)
        try applyOptions()
    }

    /// Handles existing files that contradict the command. It throws `message`, or only marks the
    /// files as outdated if the host may start over.
    mutating func handleConflict(_ message: String) throws(Failure) {
        guard mayStartOver else { throw Failure(.refused, message) }
        isOutdated = true
    }

    /// Whether this host's key file does not match a token's keys, which are given newest first.
    func lacks(_ new: [ClusterKey]) -> Bool {
        guard let keys else { return false }
        // A new host needs the newest key. For a member any of the keys is enough, because it keeps
        // earlier keys in its state directory and learns of a rotation.
        let enough = state?.isNewcomer ?? true ? Array(new.prefix(1)) : new
        return !keys.contains { enough.contains($0) }
    }

    private mutating func checkState(for cluster: String) throws(Failure) {
        if let own = state?.cluster?.name, own != cluster {
            try handleConflict(
                "this host is in the cluster \(own); run \(command: "electctl leave") first, or add --instance \(cluster) to be in both"
            )
        }
        if state?.cluster != nil, keys == nil {
            try handleConflict(
                "this host is in a cluster, but has no key: copy \(configuration.clusterKeyPath) "
                    + "from a member, or run \(command: "electctl leave") first"
            )
        }
        let wanted = options.name ?? (mayStartOver ? configuration.nodeName : name)
        if wanted != name {
            try handleConflict(
                "this host is called \(name); to rename it, run \(command: "electctl leave") first"
            )
        }
        if state == nil, options.name == nil, !configuration.hasOwnName {
            throw Failure(.usage, "this host is called \(name), like any other: add --name")
        }
    }

    private mutating func applyOptions() throws(Failure) {
        if let name = options.name { try planSetting(.nodeName, name, has: configuration.nodeName) }
        if let time = options.forgetAfter { try wantEphemeral(after: time) }
        if let port = options.port, configuration.places[.listen] != nil || state?.member != nil,
            !configuration.listen.contains(where: { $0.port == port })
        {
            try handleConflict(
                "this host listens on \(configuration.listen.text); leave out --port, or change Listen="
            )
        }
        guard let addresses = options.address else {
            return wantToListen(on: options.port.map { [$0] } ?? [])
        }
        if let member = state?.member {
            if addresses.allSatisfy({ member.allAddresses.contains("\($0)") }) { return }
            throw Failure(
                .refused,
                "\(name) is a member with another address; see \(command: "electctl set --help")"
            )
        }
        // `join` plans twice, and warns only the second time.
        for address in addresses where !mayStartOver { try check(address) }
        try planSetting(.address, addresses.text, has: configuration.addresses.text)
        wantToListen(on: Set(addresses.map(\.port)).sorted())
    }

    private mutating func wantToListen(on ports: [UInt16]) {
        // A named instance has no default port.
        let isDefault: Bool = ports == [Endpoint.defaultPort] && Instance.current.name == nil
        if configuration.places[.listen] == nil, !isDefault {
            additions += ports.map { (.listen, "0.0.0.0:\($0) [::]:\($0)") }
        }
    }

    private mutating func wantEphemeral(after time: TimeSpan) throws(Failure) {
        let label = "\(ForgetAfter.label)=\(time.timeSpan.filter { $0 != " " })"
        if let member = state?.member, member.forgetAfter != time {
            throw Failure(
                .refused,
                "\(name) is a member already; add Label=\(label) to its configuration, and run "
                    + "\(command: "electctl set \(name) label=\(label)")"
            )
        }
        guard let own = configuration.labels.first(where: { $0.key == ForgetAfter.label }) else {
            return additions.append((.label, label))
        }
        if ForgetAfter.time(own.value) == time { return }
        if mayStartOver, let place = configuration.places[.label], files.isOwn(place.file) {
            isOutdated = true
            return
        }
        throw Failure(
            .refused,
            "the configuration has Label=\(own.key)=\(own.value), not \(time.timeSpan); change or remove that first"
        )
    }

    /// Plans to add a setting if the configuration lacks it. If the configuration already `has` a
    /// different value, the command is refused.
    mutating func planSetting(_ key: ConfigurationKey, _ value: String, has: String) throws(Failure)
    {
        guard let place = configuration.places[key] else { return additions.append((key, value)) }
        if has == value { return }
        let difference = "\(place) has \(key.name)=\(has), not \(value)"
        guard files.isOwn(place.file) else {
            throw Failure(.refused, "\(difference); change or remove that first")
        }
        try handleConflict("\(difference); run \(command: "electctl leave") first")
    }

    /// The addresses of this host that an option or the configuration names.
    var statedAddresses: [Endpoint]? {
        let listening = configuration.listen.filter { !$0.isWildcard }
        return [options.address ?? [], configuration.addresses, listening].first { !$0.isEmpty }
    }

    /// The addresses of the interfaces on which electd will listen, except loopback, link-local and
    /// the virtual IPs of another cluster.
    func localAddresses(where fits: (InterfaceAddress) -> Bool) -> [Endpoint] {
        let listen = configuration.listen
        return ((try? InterfaceAddress.all()) ?? []).filter(fits).compactMap { found in
            var address = found.address
            guard found.interface != "lo", !found.isLinkLocal, !found.isFloating,
                let socket = listen.first(where: { ($0.kind == .ipv4) == found.address.isIPv4 })
            else { return nil }
            address.port = options.port ?? socket.port
            return try? Endpoint("\(address)")
        }
    }

    /// Writes the additions, and then these keys if the host has none. electd starts only with a
    /// key, so it never runs with half of the configuration.
    func write(keys new: [ClusterKey]) throws(Failure) {
        try Service(reading: options.file)?.bind(configuration.stateDirectory)
        do throws(SystemError) {
            if !additions.isEmpty { try writeAdditions() }
            guard keys == nil else { return }
            let lines = new.map(\.base64Text)
            try SetupFiles.write(lines, to: configuration.clusterKeyPath, mode: 0o600)
        } catch {
            throw Failure(error)
        }
    }

    private func writeAdditions() throws(SystemError) {
        guard usesFiles else {
            for (key, value) in additions {
                standardError("add this to the environment of electd: \(key.variable)='\(value)'")
            }
            return
        }
        let path = hasFile ? files.dropIn : files.mainFile
        let old: [[UInt8]] =
            try FileSystem.exists(path)
            ? TextFile(path: path).lines : [Array(SetupFiles.header.utf8)]
        var lines: [String] = []
        for section in ConfigurationKey.sections {
            let own = additions.filter { $0.key.section == section }
            if own.isEmpty { continue }
            lines += ["", "[\(section)]"] + own.map { "\($0.key.name)=\($0.value)" }
        }
        try SetupFiles.write(lines, after: old, to: path, mode: 0o644)
    }
}

extension Configuration {
    func hostState(evenIfRemoved: Bool = false) throws(Failure) -> HostState? {
        do { return try HostState(at: stateDirectory, evenIfRemoved: evenIfRemoved) } catch {
            throw Failure(error)
        }
    }

    /// The keys that electd would read; nil if there is no key file.
    func clusterKeys() throws(Failure) -> [ClusterKey]? {
        let passed = ProcessEnvironment["CREDENTIALS_DIRECTORY"]
        do { return try ClusterKey.all(path: keySource, credentialsDirectory: passed) } catch {
            if (try? FileIdentity(error.problems[0].place.file)) == nil { return nil }
            throw Failure(error)
        }
    }
}
