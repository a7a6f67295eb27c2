// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Election
import Glibc
import Linux
import State
import SystemPackage

/// The files of a host, as `create` and `join` find and complete them.
///
/// These commands only add what is missing, each file in one step, and refuse to contradict what is
/// there. So a run can be interrupted anywhere, and repeated.
struct HostSetup: ~Copyable {
    let options: SetupOptions
    /// The configuration before the additions.
    let configuration: Configuration
    let state: HostState?
    let keys: [ClusterKey]?
    var additions: [(key: ConfigurationKey, value: String)] = []
    /// Locked, so that two runs at once do not write two keys.
    private let keyDirectory: Directory

    var name: String { state?.name ?? configuration.nodeName }

    private var mainFile: String { options.file.config ?? Configuration.defaultPath }

    private var hasFile: Bool { (try? FileIdentity(mainFile)) != nil }

    /// False in a container whose whole configuration is in the environment.
    var usesFiles: Bool { hasFile || options.file.config != nil || Configuration.variables.isEmpty }

    /// The step with which a host gives up its cluster.
    var startOver: String {
        "stop electd, and move \(mainFile), \(configuration.clusterKeyPath) and the files in "
            + "\(configuration.stateDirectory) away"
    }

    static func begin(_ cluster: String, _ options: SetupOptions) throws(Failure) -> HostSetup {
        let path = try options.file.path()
        let found: Configuration
        do {
            found = try Configuration(
                readingFrom: path,
                hostName: options.name,
                clusterName: cluster
            )
        } catch {
            throw Failure(error)
        }
        let directory = try Self.directory(of: found.clusterKeyPath)
        // electd locks its state directory itself. So a failed lock is not an error here.
        if FilePath(directory.path) != FilePath(found.stateDirectory) {
            do { try directory.lock() } catch {
                if case .locked = error {
                    throw Failure(.refused, "another 'electctl create' or 'join' runs; wait for it")
                }
            }
        }
        var host = HostSetup(
            options: options,
            configuration: found,
            state: try found.hostState(),
            keys: try found.clusterKeys(),
            keyDirectory: directory
        )
        try host.checkState(for: cluster)
        try host.want(.clusterName, cluster, has: found.clusterName)
        try host.applyOptions()
        return host
    }

    private func checkState(for cluster: String) throws(Failure) {
        if let own = state?.cluster?.name, own != cluster {
            throw Failure(.refused, "this host is in the cluster \(own); to leave it, \(startOver)")
        }
        if state?.cluster != nil, keys == nil {
            throw Failure(
                .refused,
                "this host is in a cluster, but has no key: copy \(configuration.clusterKeyPath) "
                    + "from a member, or \(startOver)"
            )
        }
        if let state, let wanted = options.name, wanted != state.name {
            throw Failure(.refused, "this host is called \(name); to rename it, \(startOver)")
        }
        if state == nil, options.name == nil, !configuration.hasOwnName {
            throw Failure(.usage, "this host is called \(name), like any other: add --name")
        }
    }

    private mutating func applyOptions() throws(Failure) {
        if let name = options.name { try want(.nodeName, name, has: configuration.nodeName) }
        if let time = options.forgetAfter { try wantToPass(after: time) }
        guard let addresses = options.address else { return }
        if let member = state?.member {
            if addresses.allSatisfy({ member.allAddresses.contains("\($0)") }) { return }
            throw Failure(
                .refused,
                "\(name) is a member with another address; see 'electctl set --help'"
            )
        }
        for address in addresses { try check(address) }
        try want(.address, addresses.text, has: configuration.addresses.text)
        let ports = Set(addresses.map(\.port)).sorted()
        if configuration.places[.listen] == nil, ports != [Endpoint.defaultPort] {
            additions += ports.map { (.listen, "0.0.0.0:\($0) [::]:\($0)") }
        }
    }

    private mutating func wantToPass(after time: Span) throws(Failure) {
        let label = "\(ForgetAfter.label)=\(time.timeSpan.filter { $0 != " " })"
        if let member = state?.member, member.forgetAfter != time {
            throw Failure(
                .refused,
                "\(name) is a member already; add Label=\(label) to its configuration, and run "
                    + "'electctl set \(name) label=\(label)'"
            )
        }
        guard let own = configuration.labels.first(where: { $0.key == ForgetAfter.label }) else {
            return additions.append((.label, label))
        }
        if ForgetAfter.time(own.value) == time { return }
        throw Failure(
            .refused,
            "the configuration has Label=\(own.key)=\(own.value), not \(time.timeSpan); change or remove that first"
        )
    }

    /// Lets a failing job leave a new host. The default stays off, because an upgrade must not begin
    /// to move databases.
    mutating func wantToMove() {
        guard keys == nil, usesFiles, configuration.places[.moveAfter] == nil else { return }
        additions.append((.moveAfter, "30s"))
        standardError("with MoveAfter=30s, a job that keeps failing here moves to another host")
    }

    /// Adds a setting unless the configuration has it. Another value there is refused.
    mutating func want(_ key: ConfigurationKey, _ value: String, has: String) throws(Failure) {
        guard let place = configuration.places[key] else { return additions.append((key, value)) }
        if has == value { return }
        throw Failure(
            .refused,
            "\(place) has \(key.name)=\(has), not \(value); change or remove that first"
        )
    }

    /// The addresses of this host that an option or the configuration names.
    var statedAddresses: [Endpoint]? {
        let listening = configuration.listen.filter { !$0.isWildcard }
        return [options.address ?? [], configuration.addresses, listening].first { !$0.isEmpty }
    }

    /// The addresses of the interfaces on which electd will listen, except loopback, link-local and
    /// the floating addresses of another cluster.
    func localAddresses(where fits: (InterfaceAddress) -> Bool) -> [Endpoint] {
        let listen = configuration.listen
        return ((try? InterfaceAddress.all()) ?? []).filter(fits).compactMap { found in
            var address = found.address
            guard found.interface != "lo", !found.isLinkLocal, !found.isFloating,
                let socket = listen.first(where: { ($0.kind == .ipv4) == found.address.isIPv4 })
            else { return nil }
            address.port = socket.port
            return try? Endpoint("\(address)")
        }
    }

    /// Writes the additions, and then these keys if the host has none. electd starts only with a
    /// key, so it never runs with half of the configuration.
    func write(keys new: [ClusterKey]) throws(Failure) {
        if !additions.isEmpty { try writeAdditions() }
        guard keys == nil else { return }
        let text = new.map { $0.base64Text + "\n" }.joined()
        try Self.write(text, to: configuration.clusterKeyPath, mode: 0o600)
    }

    private func writeAdditions() throws(Failure) {
        guard usesFiles else {
            for (key, value) in additions {
                standardError("add this to the environment of electd: \(key.variable)='\(value)'")
            }
            return
        }
        // The main file may belong to a person or a playbook.
        let path = hasFile ? "\(mainFile).d/setup.conf" : mainFile
        var lines = [Look.file(path) ?? "# See electd.conf(5)."]
        for section in ConfigurationKey.sections {
            let own = additions.filter { $0.key.section == section }
            if own.isEmpty { continue }
            lines += ["", "[\(section)]"] + own.map { "\($0.key.name)=\($0.value)" }
        }
        try Self.write(lines.joined(separator: "\n") + "\n", to: path, mode: 0o644)
    }

    private static func write(_ text: String, to path: String, mode: UInt32) throws(Failure) {
        let directory = try directory(of: path)
        let name = FilePath(path).lastComponent?.string ?? ""
        do { try directory.replace(name, with: Array(text.utf8), mode: mode, durable: true) } catch
        {
            throw Failure(error)
        }
        standardError("wrote \(path)")
    }

    private static func directory(of path: String) throws(Failure) -> Directory {
        let parent = FilePath(path).removingLastComponent()
        do { return try Directory.create(parent.isEmpty ? "." : parent.string, mode: 0o755) } catch
        {
            throw Failure(error)
        }
    }
}

extension Configuration {
    func hostState() throws(Failure) -> HostState? {
        do { return try HostState(at: stateDirectory) } catch { throw Failure(error) }
    }

    /// The keys that electd would read; nil if there is no key file.
    func clusterKeys() throws(Failure) -> [ClusterKey]? {
        let passed = unsafe getenv("CREDENTIALS_DIRECTORY").map { unsafe String(cString: $0) }
        do { return try ClusterKey.all(path: keySource, credentialsDirectory: passed) } catch {
            if (try? FileIdentity(error.problems[0].place.file)) == nil { return nil }
            throw Failure(error)
        }
    }
}

extension [Endpoint] {
    /// As in electd.conf.
    var text: String { map(\.description).joined(separator: " ") }
}

extension Failure {
    init(_ error: SystemError) { self.init("\(error)", errno: error.errno.rawValue) }

    init(_ error: ConfigurationError) { self.init(.configuration, error.description) }
}
