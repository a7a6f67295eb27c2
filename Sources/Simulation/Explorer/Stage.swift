// SPDX-License-Identifier: Apache-2.0

/// A proposer, acceptor or replica, with its disk and its lease page. The outcome of an input
/// depends only on the participant and the time, so `Registry` computes it once.
protocol Participant: Hashable, Sendable {
    /// A message, or a mark. A mark notes something that has happened.
    associatedtype Letter: Hashable & Sendable
    /// An event on the host that is not a message, for example a crash.
    associatedtype Cue: Hashable & Sendable

    func cues(at tick: Int) -> [Cue]

    static func cost(of cue: Cue) -> Budget

    /// Nil for a mark.
    static func recipient(of letter: Letter) -> Int?

    /// Whether the properties of the world depend on this letter.
    static func isMark(_ letter: Letter) -> Bool

    mutating func handle(_ input: HostInput<Self>, at tick: Int) -> Outcome<Letter>

    /// Whether the participant claims to lead.
    func claims(at tick: Int) -> Bool

    static func text(of letter: Letter) -> String
    func text(of cue: Cue) -> String
}

enum HostInput<Host: Participant> {
    case letter(Host.Letter)
    case cue(Host.Cue)
}

struct Outcome<Letter> {
    /// A letter that was sent before changes nothing.
    var letters: [Letter] = []
    /// Lines for the story of the step, after its first one.
    var told: [String] = []
    var violation: Violation?

    init() {}
}

/// How many events of some kinds may still happen in a world.
struct Budget: Hashable, Sendable {
    var ticks: UInt8 = 0
    var crashes: UInt8 = 0
    var orders: UInt8 = 0

    func covers(_ cost: Budget) -> Bool {
        ticks >= cost.ticks && crashes >= cost.crashes && orders >= cost.orders
    }

    static func - (a: Budget, b: Budget) -> Budget {
        Budget(
            ticks: a.ticks - b.ticks,
            crashes: a.crashes - b.crashes,
            orders: a.orders - b.orders
        )
    }

    var word: UInt64 { UInt64(ticks) << 16 | UInt64(crashes) << 8 | UInt64(orders) }
}

/// A few participants, and a network that keeps every letter forever.
///
/// A letter may arrive at any time, any number of times, or never. This covers every order, loss
/// and duplication. Marks are letters as well, and the properties depend on them alone.
struct ClusterWorld<Host: Participant>: SmallWorld {
    /// The number of each participant's state. There are eight participants at most.
    private(set) var hosts: SIMD8<UInt32>
    private(set) var tick = 0
    private(set) var budget: Budget
    /// Letters and marks by number, the oldest first.
    private(set) var letters: [UInt32] = []
    private var letterSum: UInt64 = 0
    private var broken: UInt32?
    /// Whether the last step has added a mark. Otherwise the properties need no new check.
    private var isWorthAnEvent = true
    let hostCount: Int
    let registry: Registry<Host>

    init(
        _ participants: [Host],
        letters: [Host.Letter],
        tick: Int = 0,
        budget: Budget,
        check: @escaping (ClusterWorld) -> Violation?
    ) {
        registry = Registry(check: check)
        hostCount = participants.count
        hosts = SIMD8()
        self.tick = tick
        self.budget = budget
        for (index, host) in participants.enumerated() { hosts[index] = registry.number(host) }
        for letter in letters { add(registry.number(letter)) }
    }

    private mutating func add(_ letter: UInt32) {
        guard !letters.contains(letter) else { return }
        letters.append(letter)
        letterSum &+= stir(UInt64(letter))
        if registry.marks[Int(letter)] { isWorthAnEvent = true }
    }

    var fingerprint: UInt64 {
        var print = stir(letterSum)
        for index in 0..<hostCount {
            print = stir(print ^ UInt64(hosts[index]) << 3 ^ UInt64(index))
        }
        return stir(print ^ UInt64(tick) << 32 ^ budget.word) ^ UInt64(broken ?? 0)
    }

    var violation: Violation? {
        if let broken { return registry.results[Int(broken)].violation }
        var claiming = 0
        for host in 0..<hostCount where registry.claims[Int(hosts[host])] >> tick & 1 == 1 {
            claiming += 1
        }
        if claiming > 1 {
            return Violation("leasesNeverOverlap", "\(claiming) hosts hold a lease at once")
        }
        return isWorthAnEvent ? registry.check(self) : nil
    }

    /// The world after this outcome of a host; nil if nothing has changed.
    private func after(_ result: UInt32, at host: Int, cost: Budget?) -> ClusterWorld? {
        let outcome = registry.results[Int(result)]
        if outcome.host == hosts[host], outcome.violation == nil,
            outcome.letters.allSatisfy({ letters.contains($0) })
        {
            return nil
        }
        var world = self
        world.isWorthAnEvent = false
        world.hosts[host] = outcome.host
        for letter in outcome.letters { world.add(letter) }
        if let cost { world.budget = budget - cost }
        if outcome.violation != nil { world.broken = result }
        return world
    }

    func forEachStep(_ visit: (ClusterWorld) -> Void) {
        enumerate { world, _ in visit(world) }
    }

    private enum Step {
        case arrival(UInt32)
        case cue(Int, Host.Cue)
        case time
    }

    private func enumerate(_ visit: (ClusterWorld, Step) -> Void) {
        for letter in letters {
            let host = registry.recipients[Int(letter)]
            guard host >= 0 else { continue }
            let result = registry.arrival(of: letter, at: hosts[host], tick: tick)
            if let world = after(UInt32(result), at: host, cost: nil) {
                visit(world, .arrival(letter))
            }
        }
        for host in 0..<hostCount {
            for choice in registry.choices(of: hosts[host], tick: tick)
            where budget.covers(choice.cost) {
                if let world = after(choice.result, at: host, cost: choice.cost) {
                    visit(world, .cue(host, choice.cue))
                }
            }
        }
        if budget.ticks > 0 {
            var world = self
            world.tick += 1
            world.isWorthAnEvent = false
            world.budget.ticks -= 1
            visit(world, .time)
        }
    }

    func story(ofStep number: Int) -> [String] {
        var wanted: Step?
        var count = 0
        enumerate { _, step in
            if count == number { wanted = step }
            count += 1
        }
        switch wanted {
        case .arrival(let letter):
            let letter = registry.letters[Int(letter)]
            guard let at = Host.recipient(of: letter) else { return [] }
            var host = participant(at)
            return [Host.text(of: letter)] + host.handle(.letter(letter), at: tick).told
        case .cue(let at, let cue):
            var host = participant(at)
            return [host.text(of: cue)] + host.handle(.cue(cue), at: tick).told
        case .time: return ["time passes"]
        case nil: preconditionFailure("no step \(number)")
        }
    }

    func participant(_ index: Int) -> Host { registry.hosts[Int(hosts[index])] }

    func forEachMark(_ visit: (Host.Letter) -> Void) {
        for letter in letters where registry.marks[Int(letter)] {
            visit(registry.letters[Int(letter)])
        }
    }
}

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
