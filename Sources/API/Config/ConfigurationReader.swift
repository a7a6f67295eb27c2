// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import JobTypes
import Linux
import SystemPackage

/// Builds a `Configuration` from the assignments of all files, and collects their mistakes. The
/// last value of a key wins, a list grows with each assignment, and an empty assignment removes all
/// earlier ones.
struct ConfigurationReader {
    private var configuration: Configuration
    private var problems: [ConfigurationProblem] = []
    private var isHeartbeatGiven = false
    private var isListenGiven = false

    private init(of instance: Instance) { configuration = Configuration(of: instance) }

    static func read(
        _ files: [ConfigurationText],
        main: String,
        instance: Instance = .default,
        hostName: String,
        clusterName: String? = nil
    ) throws(ConfigurationError) -> Configuration {
        var reader = ConfigurationReader(of: instance)
        reader.configuration.clusterName = clusterName ?? ""
        for file in files { reader.read(file) }
        reader.finish(main: main, hostName: hostName)
        // Without `Listen=`, a named instance could take the default cluster's port at boot.
        if instance != .default, !reader.isListenGiven, clusterName == nil {
            reader.report(
                ConfigurationLocation(file: main, line: 0),
                "each instance needs its own UDP port: add a line such as Listen=0.0.0.0:7379 to [Node]"
            )
        }
        if reader.problems.isEmpty { return reader.configuration }
        var error = ConfigurationError(problems: reader.problems)
        if reader.configuration.runtimeDirectory != instance.runtimeDirectory {
            error.runtimeDirectory = reader.configuration.runtimeDirectory
        }
        throw error
    }

    private mutating func read(_ file: ConfigurationText) {
        let first = problems.count
        problems += file.problems
        for header in file.sections where !ConfigurationKey.sections.contains(header.name) {
            let known = list(ConfigurationKey.sections.map { "[\($0)]" })
            report(
                header.place,
                "unknown section [\(header.name.visible)]; the sections are \(known)"
            )
        }
        for assignment in file.assignments {
            guard ConfigurationKey.sections.contains(assignment.section) else { continue }
            let name = "\(assignment.section).\(assignment.key)"
            guard let key = ConfigurationKey(rawValue: name) else {
                let sameName = ConfigurationKey.allCases.filter { $0.name == assignment.key }
                let advice =
                    sameName.isEmpty
                    ? "its keys are \(list(ConfigurationKey.names(in: assignment.section)))"
                    : "it belongs in "
                        + sameName.map { "[\($0.section)]" }.joined(separator: " or ")
                report(
                    assignment.place,
                    "unknown key \(assignment.key.visible)= in [\(assignment.section)]; \(advice)"
                )
                continue
            }
            configuration.places[key] = assignment.value.isEmpty ? nil : assignment.place
            if dropsBackslash(key, assignment.value) {
                configuration.droppedBackslashes.append(assignment.place)
            }
            do {
                try set(key, assignment.value)
            } catch {
                report(assignment.place, "\(assignment.key)= \(error)")
            }
        }
        // These problems are all in one file, so their line numbers order them.
        problems[first...].sort { $0.place.line < $1.place.line }
    }

    /// Whether the value means the same without its backslashes before letters. Each kind of key
    /// has its own rules for quotes, so this reads the value both ways.
    private func dropsBackslash(_ key: ConfigurationKey, _ text: String) -> Bool {
        func meaning(of value: String) -> Configuration? {
            var reader: ConfigurationReader = .init(of: configuration.instance)
            do { try reader.set(key, value) } catch { return nil }
            return reader.configuration
        }
        let plain = withoutLetterEscapes(text)
        return plain != text && meaning(of: plain) == meaning(of: text)
    }

    private mutating func set(_ key: ConfigurationKey, _ text: String) throws(OperatorValueError) {
        let defaults = Configuration(of: configuration.instance)
        let before = configuration
        let isReset = text.isEmpty
        // Lists and labels are unquoted later, because each of their parts may have its own quotes.
        let value = key.isList || key == .label ? text : try unquoted(text[...])
        // An empty value restores the default, and is not parsed.
        func assign<Value>(
            _ field: WritableKeyPath<Configuration, Value>,
            _ parsed: @autoclosure () throws(OperatorValueError) -> Value
        ) throws(OperatorValueError) {
            configuration[keyPath: field] = isReset ? defaults[keyPath: field] : try parsed()
        }
        func span(from least: TimeSpan = .zero, to most: TimeSpan) throws(OperatorValueError)
            -> TimeSpan
        {
            try OperatorValue.span(value, least...most)
        }
        switch key {
        case .clusterName: try assign(\.clusterName, OperatorValue.name(value))
        case .nodeName: try assign(\.nodeName, OperatorValue.name(value))
        case .clusterKey: try assign(\.clusterKeyPath, OperatorValue.path(value))
        case .state: try assign(\.stateDirectory, OperatorValue.path(value))
        case .runtime: try assign(\.runtimeDirectory, Self.runtimePath(value))
        case .join: try assign(\.join, before.join + OperatorValue.endpoints(value))
        case .address: try assign(\.addresses, before.addresses + OperatorValue.reachable(value))
        case .listen:
            let added = try OperatorValue.endpoints(value)
            if let named = added.first(where: { $0.kind == .name }) {
                throw OperatorValueError(
                    "contains the name \(named): write an address of this host, or 0.0.0.0 or [::]"
                )
            }
            try assign(\.listen, isListenGiven ? before.listen + added : added)
            isListenGiven = !isReset
        case .role: try assign(\.role, OperatorValue.choice(value, "role"))
        case .priority:
            try assign(\.priority, Int(OperatorValue.number(value, OperatorValue.priorities)))
        case .label: try setLabel(isReset ? nil : value)
        case .lease: try assign(\.lease, span(from: .milliseconds(20), to: .seconds(60)))
        case .heartbeat:
            try assign(\.heartbeat, span(from: .milliseconds(1), to: .seconds(20)))
            isHeartbeatGiven = !isReset
        case .admission: try assign(\.admission, OperatorValue.choice(value, "rule of admission"))
        case .autoReplace: try assign(\.autoReplace, OperatorValue.boolean(value))
        case .maxVoters: try assign(\.maxVoters, OperatorValue.number(value, 1...31))
        case .preemptAfter: try assign(\.preemptAfter, span(to: .seconds(86_400)))
        case .restartGrace: try assign(\.restartGrace, span(to: .seconds(60)))
        case .readyUnit: try configuration.ready.add(.unit, value)
        case .readyLink: try configuration.ready.add(.link, value)
        case .readyCommand: try configuration.ready.add(.command, value)
        case .readyProgram: try configuration.ready.add(.program, value)
        case .readyInterval:
            try assign(\.ready.interval, span(from: .milliseconds(100), to: .seconds(60)))
        case .readyFailures: try assign(\.ready.failures, OperatorValue.number(value, 1...100))
        case .readyUser: try assign(\.ready.user, value)
        case .readyStrict: try assign(\.ready.isStrict, OperatorValue.boolean(value))
        case .holdLimit: try assign(\.holdLimit, span(to: .seconds(3_600)))
        case .fence:
            let added = try words(of: value)
            if let other = added.first(where: { !UnitName($0).isService || $0.contains("/") }) {
                throw OperatorValueError(
                    "contains \(other.visible): write the full name of a service, such as redis-server.service"
                )
            }
            try assign(\.fence, before.fence + added)
        case .stopGuard: try assign(\.stopGuard, span(to: .seconds(60)))
        case .moveAfter: try assign(\.moveAfter, span(to: .seconds(86_400)))
        }
    }

    /// Parses `Runtime=`. The directory must leave room for the socket's file name, because the
    /// whole path of a Unix socket has at most 107 bytes.
    private static func runtimePath(_ value: String) throws(OperatorValueError) -> String {
        let longest = 90
        if value.utf8.count <= longest { return try OperatorValue.path(value) }
        throw OperatorValueError(
            "is too long for the path of a Unix socket: use at most \(longest) bytes"
        )
    }

    /// Parses `Label=`; nil removes all labels. Quotes may enclose the whole label or only its
    /// value.
    private mutating func setLabel(_ text: String?) throws(OperatorValueError) {
        guard let text else { return configuration.labels = [] }
        let plain: String
        if let equals = text.firstIndex(of: "="), !text.hasPrefix("\""), !text.hasPrefix("'") {
            let value = text[text.index(after: equals)...]
            let followsWhitespace = value.first.map(isBlank) ?? false
            plain =
                text[...equals]
                + (try unquoted(trimmed(value), followsWhitespace: followsWhitespace))
        } else {
            plain = try unquoted(text[...])
        }
        let label = try OperatorValue.label(plain)
        configuration.labels.removeAll { $0.key == label.key }
        configuration.labels.append(label)
        if configuration.labels.count > 16 {
            throw OperatorValueError("is the 17th label: a host can have at most 16")
        }
    }

    private mutating func finish(main: String, hostName: String) {
        let top = ConfigurationLocation(file: main, line: 0)
        if configuration.places[.clusterName] == nil, configuration.clusterName.isEmpty {
            report(
                top,
                "the name of the cluster is missing: run \(command: "electctl create") or 'join', or add Name= to [Cluster]"
            )
        }
        if configuration.nodeName.isEmpty {
            do {
                configuration.nodeName = try OperatorValue.name(hostName)
            } catch {
                report(
                    top,
                    "the host name cannot be used in the cluster: \(error); add Name= to [Node]"
                )
            }
        }
        let listen = configuration.listen
        for (index, endpoint) in listen.enumerated() {
            guard let other = listen[..<index].first(where: { $0.overlaps(endpoint) }) else {
                continue
            }
            report(
                configuration.places[.listen] ?? top,
                "Listen= contains \(other) and \(endpoint), which overlap: remove one of them"
            )
        }
        if !isHeartbeatGiven {
            configuration.heartbeat = Setting.defaultHeartbeat(forLease: configuration.lease)
        } else if configuration.heartbeat * 3 > configuration.lease {
            let longest = TimeSpan.milliseconds(configuration.lease.wholeMilliseconds / 3).exactText
            report(
                configuration.places[.heartbeat] ?? top,
                """
                Heartbeat=\(configuration.heartbeat.exactText) is too long for a lease of \
                \(configuration.lease.exactText): two heartbeats may be lost during a lease, so use at most \
                \(longest); a tenth of the lease is usual
                """
            )
        }
    }

    private mutating func report(_ place: ConfigurationLocation, _ message: String) {
        problems.append(ConfigurationProblem(place: place, message: message))
    }
}

/// Drop-ins are the files `*.conf` in the directory `electd.conf.d`. With them, the main file can
/// stay as a package has installed it.
extension Configuration {
    /// Reads the main file, then its drop-ins, and then the environment variables.
    ///
    /// - Parameters:
    ///   - variables: the last drop-in. With any of them, the default file need not exist.
    ///   - clusterName: the default for a host that is being set up, whose file need not exist.
    public init(
        readingFrom path: String? = nil,
        hostName: String? = nil,
        variables: [[UInt8]] = Configuration.variables,
        clusterName: String? = nil
    ) throws(ConfigurationError) {
        let main = path ?? Configuration.defaultPath
        var files: [ConfigurationText] = []
        do {
            files.append(try ConfigurationText(path: main))
        } catch {
            let isOptional = clusterName != nil || main == Self.defaultPath && !variables.isEmpty
            guard isOptional, error == .noSuchFileOrDirectory else {
                throw ConfigurationError(file: main, message(error, isDefault: path == nil))
            }
        }
        for file in try dropIns(of: main) {
            do {
                files.append(try ConfigurationText(path: file))
            } catch {
                throw ConfigurationError(file: file, message(error, isDefault: false))
            }
        }
        self = try ConfigurationReader.read(
            files + variables.map { ConfigurationText(variable: $0) },
            main: files.isEmpty && !variables.isEmpty
                ? ConfigurationKey.variablePrefix + "*" : main,
            instance: Instance(reading: main),
            hostName: hostName ?? (try? Linux.hostName()) ?? "",
            clusterName: clusterName
        )
    }

    /// - Parameter file: the name for messages.
    public init(
        text: String,
        file: String = "electd.conf",
        hostName: String
    ) throws(ConfigurationError) {
        let settings = ConfigurationText(text, file: file)
        self = try ConfigurationReader.read([settings], main: file, hostName: hostName)
    }
}

private func message(_ error: Errno, isDefault: Bool) -> String {
    if error == .noSuchFileOrDirectory && isDefault {
        return """
            the file does not exist: run \(command: "electctl create") or \(command: "electctl join"), or name another file \
            with --config
            """
    }
    return "cannot read this file: \(error)"
}

private func dropIns(of main: String) throws(ConfigurationError) -> [String] {
    let directory = main + ".d"
    let names: [String]
    do { names = try FileSystem.entries(of: directory) } catch {
        if error.errno == .noSuchFileOrDirectory { return [] }
        throw ConfigurationError(file: directory, message(error.errno, isDefault: false))
    }
    return names.filter { $0.hasSuffix(".conf") && !$0.hasPrefix(".") }
        .sorted { Array($0.utf8).lexicographicallyPrecedes(Array($1.utf8)) }
        .map { "\(directory)/\($0)" }
}
