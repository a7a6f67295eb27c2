// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// The costs of idle daemons: seven values for each daemon, or for the cluster.
struct IdleCosts {
    /// Processor time, in percent of one core.
    var leader: [Double] = []
    var followers: [Double] = []
    /// Memory, in MiB. The proportional set size divides shared memory among its users.
    var proportionalSetSize: [Double] = []
    var residentSetSize: [Double] = []
    var threads: [Double] = []
    /// Traffic of the cluster, per second.
    var packets: [Double] = []
    var bytes: [Double] = []
}

func watchIdle(_ cluster: Cluster, seconds: Int) throws -> IdleCosts {
    let leadership = try cluster.settled()
    var costs = IdleCosts()
    for _ in 0..<7 {
        let start = Instant.now()
        let traffic = try loopbackTraffic()
        let times = try cluster.hosts.map { try ProcessFiles(pid: $0.pid).processorTime() }
        usleep(UInt32(seconds * 1_000_000 / 7))
        let taken = Double((.now() - start).nanoseconds)
        for (host, before) in zip(cluster.hosts, times) {
            let process = ProcessFiles(pid: host.pid)
            let share = 100 * Double(try process.processorTime() - before) / taken
            if host === leadership.leader {
                costs.leader.append(share)
            } else {
                costs.followers.append(share)
            }
            costs.proportionalSetSize.append(
                try process.kibibytes("Pss:", in: "smaps_rollup") / 1024
            )
            costs.residentSetSize.append(try process.kibibytes("VmRSS:", in: "status") / 1024)
            costs.threads.append(Double(try process.threads().count))
        }
        let now = try loopbackTraffic()
        costs.packets.append(Double(now.packets - traffic.packets) * 1e9 / taken)
        costs.bytes.append(Double(now.bytes - traffic.bytes) * 1e9 / taken)
    }
    guard try cluster.settled().epoch == leadership.epoch else {
        throw BenchFailure("the leader changed while the cluster was idle")
    }
    return costs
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
