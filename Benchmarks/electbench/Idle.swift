// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

struct IdleCosts {
    /// Processor time, in percent of one core.
    var leader: Double
    var follower: Double
    /// The leader's memory, in MiB. The proportional set size divides shared memory among its users.
    var proportionalSetSize: Double
    var residentSetSize: Double
    var threads: Double
    /// Traffic of the cluster, per second.
    var packets: Double
    var bytes: Double
}

func watchIdle(_ leadership: Cluster.Leadership, seconds: Int) throws -> IdleCosts {
    let leader = ProcessFiles(pid: leadership.leader.pid)
    let processes = [leader] + leadership.others.map { ProcessFiles(pid: $0.pid) }
    let start = Instant.now()
    let before = try loopbackTraffic()
    let times = try processes.map { try $0.processorTime() }
    sleep(for: .seconds(seconds))
    let taken = Double((.now() - start).nanoseconds)
    let after = try loopbackTraffic()
    let shares = try zip(processes, times).map { 100 * Double(try $0.processorTime() - $1) / taken }
    return IdleCosts(
        leader: shares[0],
        follower: (shares[1] + shares[2]) / 2,
        proportionalSetSize: try leader.kibibytes("Pss:", in: "smaps_rollup") / 1024,
        residentSetSize: try leader.kibibytes("VmRSS:", in: "status") / 1024,
        threads: Double(try leader.threads().count),
        packets: Double(after.packets - before.packets) * 1e9 / taken,
        bytes: Double(after.bytes - before.bytes) * 1e9 / taken
    )
}

private struct ProcessFiles {
    let pid: pid_t

    /// In nanoseconds. stat(5) counts hundredths of a second, and an idle daemon uses less than one
    /// of them in ten seconds.
    func processorTime() throws -> Int64 {
        try threads().reduce(0) { sum, thread in
            let words = try text("/proc/\(pid)/task/\(thread)/schedstat").split(separator: " ")
            guard let time = words.first.flatMap({ Int64($0) }) else {
                throw BenchFailure("no number in schedstat of thread \(thread)")
            }
            return sum + time
        }
    }

    func kibibytes(_ key: String, in file: String) throws -> Double {
        for line in try text("/proc/\(pid)/\(file)").split(separator: "\n")
        where line.hasPrefix(key) {
            let words = line.split(whereSeparator: { $0 == " " || $0 == "\t" })
            if words.count > 1, let number = Double(words[1]) { return number }
        }
        throw BenchFailure("no \(key) in /proc/\(pid)/\(file)")
    }

    func threads() throws -> [pid_t] {
        let path = "/proc/\(pid)/task"
        guard let directory = unsafe opendir(path) else {
            throw BenchFailure("cannot read \(path): the daemon has exited")
        }
        defer { unsafe closedir(directory) }
        var found: [pid_t] = []
        while let entry = unsafe readdir(directory) {
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if let thread = pid_t(name) { found.append(thread) }
        }
        return found
    }
}

/// IP packets and bytes of this network namespace.
private func loopbackTraffic() throws -> (packets: Int64, bytes: Int64) {
    for line in try text("/proc/net/dev").split(separator: "\n") {
        let words = line.split(whereSeparator: { $0 == " " || $0 == ":" })
        guard words.first == "lo", words.count > 9, let bytes = Int64(words[9]),
            let packets = Int64(words[10])
        else { continue }
        // The device counts an Ethernet header of 14 bytes for each packet.
        return (packets, bytes - 14 * packets)
    }
    throw BenchFailure("no loopback device in /proc/net/dev")
}
