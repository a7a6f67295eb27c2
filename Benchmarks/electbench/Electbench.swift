// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// Measures the costs of electd on this machine. It starts real daemons on loopback, and compares
/// each figure with that of another build. `Benchmarks/bench.sh` calls it.
@main
struct Electbench {
    static func main() {
        do {
            let options = try Options(Array(CommandLine.arguments.dropFirst()))
            exit(try Bench(options: options).run() ? EXIT_SUCCESS : EXIT_FAILURE)
        } catch {
            say("bench: \(error)")
            exit(2)
        }
    }
}

struct Options {
    var site = Site()
    /// The directory of the electd and electctl to compare with.
    var baseline = ""
    /// Selects the trials with this text in the name of a figure; all if empty.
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
            case "--baseline": baseline = value
            default:
                throw BenchFailure(
                    "unknown option \(name); the options are --programs, --baseline, --disk, "
                        + "--memory and --only"
                )
            }
        }
        guard !site.disk.isEmpty else { throw BenchFailure("name a directory with --disk") }
        guard !baseline.isEmpty else { throw BenchFailure("name a directory with --baseline") }
        if site.memory.isEmpty { site.memory = site.disk }
    }

    func selects(_ figure: Figure) -> Bool { only.isEmpty || figure.name.contains(only) }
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
