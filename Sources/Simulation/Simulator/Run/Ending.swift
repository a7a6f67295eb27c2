// SPDX-License-Identifier: Apache-2.0

import Paxos

/// How far a world has come towards its end, and what the checks of progress must remember.
///
///     faults ──▶ recovery ── all hosts agree ──▶ settling ──▶ observation
struct Ending {
    enum Phase {
        /// Random faults strike, so only safety is checked.
        case faults
        /// The hosts must agree on a leader within `World.bound`. The profile `jobs` stays in this
        /// phase, and waits for the job instead; see `JobProgress`.
        case recovery
        /// The hosts finish the commands and changes of members that the faults have left over.
        case settling
        /// The leader must stay, and an idle cluster must send few messages.
        case observation
    }

    private(set) var phase = Phase.faults

    // Set from the recovery on.
    private(set) var faultsEndedAt: Moment = 0
    /// Whether the recovery had a moment without a leader, and so counts as a failover.
    var wasLeaderless = false

    // Set when the settling begins.
    private(set) var agreedAt: Moment = 0
    /// The members that were ready, and to which the leader could hand over.
    private(set) var readyHosts: [NodeID] = []

    // Set when the observation begins.
    private(set) var settledAt: Moment = 0
    /// The newest slot of each cluster.
    private(set) var settledSlots: [Slot] = [0]
    /// Whether messages are counted.
    private(set) var isIdle = false
    private var slotSum: Slot = 0
    private var extensionsLeft = 8

    /// From the end of the faults until all hosts agreed; nil if they have not.
    var electionTime: Moment? {
        phase == .settling || phase == .observation ? agreedAt - faultsEndedAt : nil
    }

    mutating func beginRecovery(at now: Moment) {
        phase = .recovery
        faultsEndedAt = now
    }

    mutating func beginSettling(at now: Moment, readyHosts: [NodeID]) {
        phase = .settling
        agreedAt = now
        self.readyHosts = readyHosts
    }

    mutating func beginObservation(at now: Moment, slots: [Slot], isIdle: Bool) {
        phase = .observation
        settledAt = now
        settledSlots = slots
        slotSum = slots.reduce(0, +)
        self.isIdle = isIdle
    }

    /// Returns whether these slots show a new decree, for which the hosts get more time. That happens
    /// only a few times, so that an endless series of decrees is reported.
    mutating func extendObservation(for slots: [Slot]) -> Bool {
        let sum = slots.reduce(0, +)
        guard sum > slotSum, extensionsLeft > 0 else { return false }
        slotSum = sum
        extensionsLeft -= 1
        return true
    }
}
