// SPDX-License-Identifier: Apache-2.0

/// Gives a number to each state of a host and to each letter, and computes only once what a letter
/// does to a host in that state. Three hosts with a thousand states each make a billion worlds, but
/// only three thousand states of hosts.
///
/// Numbers are given in the order of the search, so they are the same in each run.
final class Registry<Host: Participant> {
    private(set) var hosts: [Host] = []
    private var hostNumbers: [Host: UInt32] = [:]
    /// For each host a bit for each tick: whether it claims to lead then.
    private(set) var claims: [UInt32] = []
    private(set) var letters: [Host.Letter] = []
    private(set) var recipients: [Int] = []
    private(set) var marks: [Bool] = []
    private var letterNumbers: [Host.Letter: UInt32] = [:]
    private var arrivals: [UInt64: UInt32] = [:]
    private var cues: [UInt64: [Choice]] = [:]
    private(set) var results: [Result] = []
    let check: (ClusterWorld<Host>) -> Violation?

    struct Result {
        let host: UInt32
        let letters: [UInt32]
        let violation: Violation?
    }

    struct Choice {
        let cue: Host.Cue
        let cost: Budget
        let result: UInt32
    }

    static var nobody: Int { -1 }

    init(check: @escaping (ClusterWorld<Host>) -> Violation?) { self.check = check }

    func number(_ host: Host) -> UInt32 {
        if let number = hostNumbers[host] { return number }
        let number = UInt32(hosts.count)
        hosts.append(host)
        claims.append((0..<32).reduce(0) { $0 | (host.claims(at: $1) ? 1 << UInt32($1) : 0) })
        hostNumbers[host] = number
        return number
    }

    func number(_ letter: Host.Letter) -> UInt32 {
        if let number = letterNumbers[letter] { return number }
        let number = UInt32(letters.count)
        letters.append(letter)
        recipients.append(Host.recipient(of: letter) ?? Self.nobody)
        marks.append(Host.isMark(letter))
        letterNumbers[letter] = number
        return number
    }

    private func record(_ number: UInt32, _ input: HostInput<Host>, _ tick: Int) -> UInt32 {
        var host = hosts[Int(number)]
        let outcome = host.handle(input, at: tick)
        let result = Result(
            host: self.number(host),
            letters: outcome.letters.map { self.number($0) },
            violation: outcome.violation
        )
        results.append(result)
        return UInt32(results.count - 1)
    }

    func arrival(of letter: UInt32, at host: UInt32, tick: Int) -> Int {
        precondition(host < 1 << 27 && tick < 32, "\(hosts.count) hosts, tick \(tick)")
        let key = UInt64(letter) << 32 | UInt64(host) << 5 | UInt64(tick)
        if let result = arrivals[key] { return Int(result) }
        let result = record(host, .letter(letters[Int(letter)]), tick)
        arrivals[key] = result
        return Int(result)
    }

    func choices(of host: UInt32, tick: Int) -> [Choice] {
        let key = UInt64(host) << 5 | UInt64(tick)
        if let choices = cues[key] { return choices }
        let choices = hosts[Int(host)].cues(at: tick).map { cue in
            Choice(cue: cue, cost: Host.cost(of: cue), result: record(host, .cue(cue), tick))
        }
        cues[key] = choices
        return choices
    }
}
