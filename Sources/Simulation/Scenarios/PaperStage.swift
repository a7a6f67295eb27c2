// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A node in a story without clocks. It only replies to letters.
protocol PaperRole {
    associatedtype Letter: CustomStringConvertible
    /// Takes a letter and returns what the node sends.
    mutating func receive(_ letter: Letter, from sender: Int) -> [Post<Letter>]
}

/// A letter and its recipient.
struct Post<Letter> {
    let to: Int
    let letter: Letter

    /// The same letter to every node, the sender included.
    static func toAll(_ letter: Letter, of count: Int = 3) -> [Post] {
        (0..<count).map { Post(to: $0, letter: letter) }
    }
}

/// The world of a story as papers tell it: without timeouts, and with letters that arrive when the
/// script says so.
///
/// The naive protocols run here, and so does Paxos in stories about its roles alone.
struct PaperStage<Role: PaperRole> {
    private struct Mail {
        let from: Int
        let to: Int
        let letter: Role.Letter
    }

    let names: [String]
    var roles: [Role]
    private var mail: [Mail] = []
    private var tick: Int64 = 0
    private var diagram: Diagram
    private var claims: [Claim] = []

    init(_ names: [String], role: (Int) -> Role) {
        self.names = names
        roles = names.indices.map(role)
        diagram = Diagram(columns: names, showsTime: false, lines: names.map { _ in .follows })
    }

    /// Whether no letter is under way to a live node, so that nothing more can happen.
    var isSilent: Bool { mail.allSatisfy { isDown($0.to) } }

    private func isDown(_ index: Int) -> Bool { diagram.lines[index] == .down }

    private func at(_ name: String) -> Int {
        guard let index = names.firstIndex(of: name) else {
            preconditionFailure("no node \(name) in this story")
        }
        return index
    }

    /// Lets a node act without a letter.
    mutating func act(_ name: String, _ does: (inout Role) -> [Post<Role.Letter>]) {
        let at = at(name)
        let posts = does(&roles[at])
        dispatch(posts, from: at)
    }

    /// A letter to the sender itself arrives at once.
    private mutating func dispatch(_ posts: [Post<Role.Letter>], from: Int) {
        for post in posts {
            if post.to == from {
                let more = roles[from].receive(post.letter, from: from)
                dispatch(more, from: from)
            } else {
                mail.append(Mail(from: from, to: post.to, letter: post.letter))
            }
        }
    }

    /// Delivers the oldest letter to each receiver, all at one moment. With `word` only letters
    /// that begin with it count.
    mutating func deliver(
        _ from: String,
        to receivers: String...,
        word: String = "",
        late: Bool = false
    ) {
        tick += 3000
        for name in receivers { hand(at(from), at(name), word, late: late) }
    }

    /// Delivers every letter to live nodes, and the replies, until no letter is left.
    mutating func deliverAll() {
        while !isSilent {
            tick += 3000
            for one in mail { hand(one.from, one.to, late: false) }
        }
    }

    private mutating func hand(_ from: Int, _ to: Int, _ word: String = "", late: Bool) {
        let one = take(from, to, word)
        draw(one, isDown(to) ? .lost : late ? .cameLate : .came)
        guard !isDown(to) else { return }
        let posts = roles[to].receive(one.letter, from: from)
        dispatch(posts, from: to)
    }

    private mutating func take(_ from: Int, _ to: Int, _ word: String = "") -> Mail {
        let index = mail.firstIndex {
            $0.from == from && $0.to == to && "\($0.letter)".hasPrefix(word)
        }
        guard let index else {
            preconditionFailure("no letter \(word) from \(names[from]) to \(names[to])")
        }
        return mail.remove(at: index)
    }

    /// Loses the oldest letter to each receiver.
    mutating func lose(_ from: String, to receivers: String...) {
        tick += 3000
        for name in receivers { draw(take(at(from), at(name)), .lost) }
    }

    private mutating func draw(_ one: Mail, _ fate: Diagram.Fate) {
        diagram.add(.arrow(from: one.from, "\(one.letter)", fate), on: one.to, at: tick)
    }

    /// Writes a remark beside a node's line.
    mutating func annotate(_ name: String, _ mark: Diagram.Mark, _ text: String) {
        tick += 1000
        diagram.add(.mark(mark, text), on: at(name), at: tick)
    }

    /// Writes a sentence across the diagram.
    mutating func annotate(_ text: String) {
        tick += 1000
        diagram.add(.note(text), at: tick)
    }

    /// Crashes a node. Its letters stay under way.
    mutating func crash(_ name: String) {
        annotate(name, .crashes, "crashes")
        diagram.lines[at(name)] = .down
    }

    mutating func claim(_ summary: String, _ holds: Bool) {
        claims.append(Claim(summary: summary, holds: holds))
    }

    consuming func act(_ title: String? = nil) -> Act {
        Act(title: title, diagram: diagram, claims: claims)
    }
}

/// The real acceptor and the real proposer in one node, without a clock and without a disk.
struct PaperNode: PaperRole {
    let id: NodeID
    let everybody: [NodeID]
    var acceptor = Acceptor<String>()
    var proposer: Proposer<String>?
    /// The value that this node proposes if it may choose.
    let ownValue: String
    /// The value that this node knows to be chosen.
    private(set) var chosen: String?

    enum Letter: CustomStringConvertible {
        case prepare(Prepare)
        case promise(Promise<String>)
        case accept(Accept<String>)
        case accepted(Accepted)
        case denied(by: Ballot)

        var description: String {
            switch self {
            case .prepare(let prepare): "prepare \(prepare.ballot)"
            case .promise(let promise):
                "promise \(promise.ballot)" + (promise.accepted.map { ", has \($0.value)" } ?? "")
            case .accept(let accept): "accept \(accept.ballot) \(accept.value)"
            case .accepted(let accepted): "accepted \(accepted.ballot)"
            case .denied(let ballot): "no: \(ballot)"
            }
        }
    }

    /// A stage with these nodes, each with the value that it proposes.
    static func stage(_ names: [String], values: [String]) -> PaperStage<PaperNode> {
        let ids = names.enumerated().map { index, name in
            NodeID(name: name, key: PublicKey(words: (UInt64(index + 1), 0, 0, 1)))
        }
        return PaperStage(names) { index in
            PaperNode(id: ids[index], everybody: ids, ownValue: values[index])
        }
    }

    private init(id: NodeID, everybody: [NodeID], ownValue: String) {
        self.id = id
        self.everybody = everybody
        self.ownValue = ownValue
    }

    private var quorum: Quorum { Quorum(of: everybody) }

    /// Takes a ballot above all that it has seen, and asks for promises.
    mutating func stand() -> [Post<Letter>] {
        let ballot = Ballot(round: acceptor.promised.round + 1, owner: id)
        proposer = Proposer(ballot: ballot)
        return Post.toAll(.prepare(Prepare(ballot: ballot, slot: 1)), of: everybody.count)
    }

    mutating func receive(_ letter: Letter, from sender: Int) -> [Post<Letter>] {
        func back(_ letter: Letter) -> [Post<Letter>] { [Post(to: sender, letter: letter)] }
        switch letter {
        case .prepare(let prepare):
            switch acceptor.receive(prepare) {
            case .promise(let promise): return back(.promise(promise))
            case .denied: return back(.denied(by: acceptor.promised))
            }
        case .promise(let promise):
            let quorum = quorum
            proposer?.receive(promise, from: everybody[sender])
            guard promise.ballot == proposer?.ballot, proposer?.proposed == nil,
                proposer?.isPrepared(for: 1, by: quorum) ?? false,
                let accept = proposer?.propose(ownValue, for: 1, quorum: quorum)
            else { return [] }
            return Post.toAll(.accept(accept), of: everybody.count)
        case .accept(let accept):
            switch acceptor.receive(accept) {
            case .accepted(let accepted): return back(.accepted(accepted))
            case .denied: return back(.denied(by: acceptor.promised))
            }
        case .accepted(let accepted):
            proposer?.receive(accepted, from: everybody[sender])
            chosen = proposer?.chosen(by: quorum) ?? chosen
            return []
        case .denied: return []
        }
    }
}
