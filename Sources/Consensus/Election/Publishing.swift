// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Tracks changes of the answer to "does this host lead?". It decides which events report a change,
/// and whether the published answer must be withdrawn.
struct Publishing: Hashable, Sendable {
    /// The lowest slot from which this host may answer `follower`. It keeps a host that has lost
    /// its disk from naming an outdated leader. Nil in a run that started without a decree and has
    /// not heard a leader yet (R5, learned decrees).
    private(set) var floor: Slot?
    /// The answer that was published after the last step.
    private(set) var published = Answer.unsure
    /// The last answer that was reported as an event.
    private(set) var announced = Answer.unsure
    /// The reason to report if this host stops leading in this step.
    private(set) var ceaseReason = Event.Ceased.expired

    var deadline: Instant { announced.standing == .unsure ? .never : announced.validUntil }

    mutating func leaderHeard(in slot: Slot) { floor = floor ?? slot }

    /// Records the reason to report if this host stops leading in this step. `halted` does not
    /// replace a more specific reason, such as a release just before the halt.
    mutating func setCeaseReason(_ why: Event.Ceased) {
        if why != .halted || ceaseReason == .expired { ceaseReason = why }
    }

    /// Takes the current answer, and returns the events that report how it has changed. A mere
    /// renewal of the lease causes no event.
    mutating func announce(_ new: Answer) -> [Event] {
        let old = announced
        defer {
            announced = new
            ceaseReason = .expired
        }
        if old.standing == new.standing && old.decree?.epoch == new.decree?.epoch { return [] }
        var events: [Event] = []
        if old.standing == .leader, let decree = old.decree {
            events.append(.ceased(epoch: decree.epoch, ceaseReason))
        }
        guard let decree = new.decree else { return events }
        switch new.standing {
        case .leader: events.append(.leads(epoch: decree.epoch))
        case .follower: events.append(.follows(decree.leader, epoch: decree.epoch))
        case .unsure: if old.standing != .unsure { events.append(.unsure) }
        }
        return events
    }

    /// Returns whether the last published answer must be withdrawn first (R18, release).
    mutating func publish() -> Bool {
        defer { published = announced }
        return published.exceeds(announced)
    }
}
