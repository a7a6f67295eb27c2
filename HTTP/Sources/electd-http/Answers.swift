// SPDX-License-Identifier: Apache-2.0

import ElectClient
import Foundation
import NIOCore

/// A question to electd that an HTTP client can ask.
enum Question: Hashable {
    case leader, status, members, history, timing, links, metrics

    /// The text that `electctl` prints: JSON, or for metrics the format of Prometheus.
    func ask(_ electd: inout Electd) throws(ClientError) -> [UInt8] {
        switch self {
        case .leader: try electd.leader().json
        case .status: try electd.status().json
        case .members: try electd.members().json
        case .history: Array(try electd.history().map(\.json).joined(separator: [0x0A]))
        case .timing: try electd.timing().json
        case .links: try electd.measure().json
        case .metrics: Array(try electd.metrics().utf8.dropLast())
        }
    }

    /// How long an answer is cached. Measuring the links sends datagrams between all members.
    var life: Duration { self == .links ? .seconds(10) : .milliseconds(100) }
}

/// Caches the answers of electd, so that its load does not grow with the number of clients.
actor Answers {
    /// The body of a response. All clients share its memory.
    typealias Answer = Result<ByteBuffer, ClientError>

    private struct Entry {
        var task: Task<Answer, Never>
        /// The lease page before the question. The answer is void when the page says something else.
        var standing: LeaseView.Standing
        /// Nil while electd has not answered.
        var answeredAt: ContinuousClock.Instant?
    }

    private let socket: String
    private let lease: LeaseView
    private var entries: [Question: Entry] = [:]

    init(socket: String, lease: LeaseView) {
        self.socket = socket
        self.lease = lease
    }

    func answer(to question: Question) async -> Answer {
        let standing = lease.look().standing
        if let entry = entries[question], entry.standing == standing,
            entry.answeredAt.map({ $0.duration(to: .now) < question.life }) ?? true
        {
            return await entry.task.value
        }
        let task = Task { [socket] in await Self.ask(question, socket) }
        entries[question] = Entry(task: task, standing: standing)
        let answer = await task.value
        if entries[question]?.task == task { entries[question]?.answeredAt = .now }
        return answer
    }

    /// Must be called before an event is passed on, so that no later status is older than the event.
    func forgetStatus() { entries[.status] = nil }

    /// Asks on a new thread. Dispatch shares its few threads with all tasks, so an electd that
    /// hangs would delay the events.
    private static func ask(_ question: Question, _ socket: String) async -> Answer {
        await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                do throws(ClientError) {
                    var electd = try Electd(socket: socket)
                    let text = try question.ask(&electd) + [0x0A]
                    continuation.resume(returning: .success(ByteBuffer(bytes: text)))
                } catch {
                    continuation.resume(returning: .failure(error))
                }
            }
        }
    }
}
