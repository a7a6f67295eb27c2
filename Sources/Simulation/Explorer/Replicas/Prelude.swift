// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The run before the first state. Every message arrives in order and without delay.
struct InitialRun<R: Replicating> {
    private(set) var hosts: [ReplicaHost<R>]
    /// The marks, and the messages that are still under way.
    private(set) var letters: [ReplicaLetter] = []
    private(set) var tick = 0
    private(set) var violation: Violation?
    private let world: ReplicaWorld
    private var next = 0

    init(_ world: ReplicaWorld) {
        self.world = world
        let settings = ReplicaNodes.settings
        hosts = (0..<ReplicaNodes.count).map { number in
            ReplicaHost<R>(
                number: number,
                disk: InitialRun.record(of: number, world.start, settings),
                settings: settings,
                clocks: world.clocks,
                order: world.order
            )
        }
    }

    mutating func play() {
        for host in hosts.indices { handle(host, .cue(.restart)) }
        settle(among: [0, 1, 2])
        switch world.start {
        case .blank, .calm: break
        case .apart:
            for _ in 0..<2 {
                tick += 1
                next = letters.count
                settle(among: [0, 1])
            }
        case .asleep: tick += 2
        case .obeyed, .pending: break
        }
        letters = letters.filter { !isDone($0) }
        next = letters.count
        switch world.start {
        case .obeyed:
            handle(0, .cue(.order))
            settle(among: [0, 1, 2])
        case .pending:
            handle(0, .cue(.order))
            // The others receive the messages, but their replies are lost.
            for letter in letters[next...] {
                guard case .message(_, 0, let to, _) = letter else { continue }
                handle(to, .letter(letter))
            }
            tick += 2
        default: break
        }
        if world.syncsLater { for host in hosts.indices { hosts[host].syncLater() } }
    }

    /// Whether this run delivers the message. For `blank` it delivers only the greetings.
    private func isDone(_ letter: ReplicaLetter) -> Bool {
        guard case .message(let message, _, _, _) = letter else { return false }
        return world.start != .blank || message.isGreeting
    }

    private mutating func settle(among some: [Int]) {
        var isBusy = true
        while isBusy {
            isBusy = false
            for host in some where world.start != .blank {
                guard hosts[host].cues(at: tick).contains(.wake) else { continue }
                handle(host, .cue(.wake))
                isBusy = true
            }
            while next < letters.count {
                let letter = letters[next]
                next += 1
                guard case .message(_, let from, let to, _) = letter, isDone(letter),
                    some.contains(from), some.contains(to)
                else { continue }
                handle(to, .letter(letter))
                isBusy = true
            }
            precondition(next < 1000, "no calm: \(letters.map(ReplicaHost<R>.text))")
        }
    }

    private mutating func handle(_ host: Int, _ input: HostInput<ReplicaHost<R>>) {
        let outcome = hosts[host].handle(input, at: tick)
        violation = violation ?? outcome.violation
        for letter in outcome.letters where !letters.contains(letter) { letters.append(letter) }
    }

    private static func record(
        of host: Int,
        _ start: ReplicaWorld.Start,
        _ settings: Settings
    ) -> Record {
        let node = ReplicaNodes.nodes[host]
        if start == .blank {
            let list = InitialList(
                ReplicaNodes.nodes.map { InitialList.Entry(name: $0.name, addresses: []) }
            )
            return Record(node: node, origin: .bootstrap(list))
        }
        return Record(
            node: node,
            origin: .join,
            decided: ReplicaNodes.first(settings),
            promised: Ballot(round: 1, owner: ReplicaNodes.nodes[0])
        )
    }
}
