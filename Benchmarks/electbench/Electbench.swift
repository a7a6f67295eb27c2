// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// Measures the costs of electd on this machine. It starts real daemons on loopback, and compares
/// each figure with its bound. `Benchmarks/bench.sh` calls it.
@main
struct Electbench {
    static func main() {
        do {
            exit(try run() ? EXIT_SUCCESS : EXIT_FAILURE)
        } catch {
            say("bench: \(error)")
            exit(2)
        }
    }

    private static func run() throws -> Bool {
        var options = try Options(Array(CommandLine.arguments.dropFirst()))
        options.site = try options.site.ofOneRun()
        defer { options.site.remove() }
        var bench = try Bench(options)
        return try bench.run()
    }
}

struct Options {
    var site = Site()
    /// How often each change of the leader is measured.
    var rounds = 9
    var idleSeconds = 21
    /// A factor for every bound. A small one shows that a measurement can fail.
    var boundScale = 1.0
    /// Selects the figures with this text in their name; all if empty.
    var only = ""

    init(_ arguments: [String]) throws(BenchFailure) {
        var rest = arguments[...]
        while let name = rest.popFirst() {
            guard let value = rest.popFirst() else {
                throw BenchFailure("\(name) needs a value")
            }
            switch name {
            case "--programs": site.programs = value
            case "--disk": site.disk = value
            case "--memory": site.memory = value
            case "--only": only = value
            case "--rounds": rounds = try Self.number(value, of: name)
            case "--idle": idleSeconds = try Self.number(value, of: name)
            case "--bound-scale":
                guard let scale = Double(value), scale > 0 else {
                    throw BenchFailure("\(name) takes a number above 0, not \(value)")
                }
                boundScale = scale
            default:
                throw BenchFailure(
                    "unknown option \(name); the options are --programs, --disk, --memory, --only, "
                        + "--rounds, --idle and --bound-scale"
                )
            }
        }
        guard !site.disk.isEmpty else { throw BenchFailure("name a directory with --disk") }
        if site.memory.isEmpty { site.memory = site.disk }
    }

    private static func number(_ text: String, of name: String) throws(BenchFailure) -> Int {
        guard let number = Int(text), number >= 1 else {
            throw BenchFailure("\(name) takes a number from 1, not \(text)")
        }
        return number
    }
}

struct BenchFailure: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}

/// The state of the daemons is on a real disk. Lease page, status files and socket are in memory,
/// as in /run.
struct Site {
    /// The directory of electd and electctl.
    var programs = ".build/release"
    var disk = ""
    var memory = ""

    /// New directories, so that a run finds nothing of the runs before it.
    func ofOneRun() throws(BenchFailure) -> Site {
        var site = self
        site.disk = try Self.newDirectory(in: disk)
        site.memory = try Self.newDirectory(in: memory)
        return site
    }

    func remove() {
        _ = try? Child("/bin/rm", ["-rf", "--", disk, memory]).end()
    }

    private static func newDirectory(in directory: String) throws(BenchFailure) -> String {
        guard let path = unsafe strdup("\(directory)/run-XXXXXX") else {
            throw BenchFailure("no memory")
        }
        defer { unsafe free(path) }
        guard unsafe mkdtemp(path) != nil else {
            let reason = unsafe String(cString: strerror(errno))
            throw BenchFailure("cannot make a directory in \(directory): \(reason)")
        }
        return unsafe String(cString: path)
    }
}

/// Flushes the line, so that a reader sees the progress.
func say(_ line: String) {
    print(line)
    fflush(nil)
}

/// Describes the machine, without which the figures mean nothing.
func machine() throws -> String {
    let cores = sysconf(Int32(_SC_NPROCESSORS_ONLN))
    let kernel = try text("/proc/sys/kernel/osrelease")
    let load = try text("/proc/loadavg").split(separator: " ").prefix(1).joined()
    let model = try text("/proc/cpuinfo", limit: 1 << 20)
        .split(separator: "\n")
        .first { $0.hasPrefix("model name") }
        .flatMap { $0.split(separator: ":", maxSplits: 1).last }
        .map { $0.drop { $0 == " " } }
    return "\(cores) cores, \(model ?? "unknown processor"), Linux \(kernel), load \(load)"
}

/// The contents of a small file, without white space at the end.
func text(_ path: String, limit: Int = 1 << 16) throws -> String {
    var bytes = try File.contents(path, limit: limit)[...]
    while let last = bytes.last, last == 0x0A || last == 0x20 { bytes.removeLast() }
    return String(decoding: bytes, as: UTF8.self)
}
