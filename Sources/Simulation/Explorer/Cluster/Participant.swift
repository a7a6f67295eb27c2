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
