// SPDX-License-Identifier: Apache-2.0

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
