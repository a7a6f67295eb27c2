// SPDX-License-Identifier: Apache-2.0

import ElectClient
import Foundation
import NIOCore
import Synchronization

/// The events of electd as server-sent events. One `Watch` serves all readers.
final class Events: Sendable {
    private struct Reader {
        let number: Int
        let chunks: AsyncStream<ByteBuffer>.Continuation
        let wantsLease: Bool
        var last: Notice?

        /// Returns what this reader must get for a notice: a snapshot first and after each gap, and
        /// nothing twice.
        func news(in notice: Notice) -> Notice? {
            switch (notice, last?.status) {
            case (.gap, nil): last == nil ? notice : nil
            case (.gap, _): notice
            case (_, nil): notice.status.map(Notice.snapshot)
            case (_, let known?): (notice.status?.sequence ?? 0) > known.sequence ? notice : nil
            }
        }
    }

    private struct State {
        var readers: [Int: Reader] = [:]
        var next = 0
        var status: Status?
        var isCatchingUp = false
    }

    private let state = Mutex(State())
    private let lease: LeaseView
    private let answers: Answers

    /// A reader that is this many events behind is dropped, reconnects, and gets the current state.
    private static let backlog = 64
    private static let samplePause = Duration.milliseconds(250)
    /// Readers without samples get an empty comment every 15 seconds.
    private static let samplesPerSign = 60

    init(lease: LeaseView, answers: Answers) {
        self.lease = lease
        self.answers = answers
    }

    /// The status after the last event.
    var status: Status? { state.withLock { $0.status } }

    /// Reads the events of electd, for as long as the process lives.
    func follow(socket: String) async {
        while true {
            do {
                for try await notice in Electd.changes(socket: socket) {
                    if let status = notice.status { state.withLock { $0.status = status } }
                    await answers.forgetStatus()
                    broadcast(notice)
                }
            } catch {
                broadcast(.gap(reason: "\(error)"))
            }
            try? await Task.sleep(for: Self.samplePause)
        }
    }

    /// Sends the rest of the lease to the readers that asked for it, keeps the other connections
    /// alive, and reports an electd that hangs.
    func sample() async {
        for count in 1... {
            try? await Task.sleep(for: Self.samplePause)
            let look = lease.look()
            let sample = ByteBuffer(string: "event: lease\ndata: \(look.millisecondsLeft)\n\n")
            let sign = count.isMultiple(of: Self.samplesPerSign) ? ByteBuffer(string: ":\n\n") : nil
            send { $0.wantsLease ? sample : sign }
            if look.isAbandoned {
                broadcast(.gap(reason: "electd is silent, and its last answer has expired"))
            } else {
                catchUp()
            }
        }
    }

    /// Returns the stream for a new reader, starting with the current state. Returns nil if the
    /// reader would leave too few connections for health checks.
    func stream(withLease: Bool) -> AsyncStream<ByteBuffer>? {
        let (stream, chunks) = AsyncStream<ByteBuffer>.makeStream(
            bufferingPolicy: .bufferingOldest(Self.backlog)
        )
        defer { catchUp() }
        return state.withLock { state in
            guard state.readers.count < Connections.readerLimit else { return nil }
            let number = state.next
            state.next += 1
            state.readers[number] = Reader(number: number, chunks: chunks, wantsLease: withLease)
            // The handler must not wait for `state`. It can run under the lock of a cancelled task,
            // and `yield` waits for that lock while `send` holds `state`.
            chunks.onTermination = { _ in
                Task { self.state.withLock { $0.readers[number] = nil } }
            }
            return stream
        }
    }

    /// Asks electd for the readers that have no status. The status of the last event would not do,
    /// because hosts fall silent without an event.
    private func catchUp() {
        let firstLater = state.withLock { state -> Int? in
            guard !state.isCatchingUp else { return nil }
            state.isCatchingUp = state.readers.values.contains { $0.last?.status == nil }
            return state.isCatchingUp ? state.next : nil
        }
        guard let firstLater else { return }
        Task {
            let notice: Notice
            do {
                let json = try await answers.answer(to: .status).get().readableBytesView
                notice = .snapshot(try JSONDecoder().decode(Status.self, from: Data(json)))
            } catch {
                notice = .gap(reason: "\(error)")
            }
            broadcast(notice) { $0.number < firstLater && $0.last?.status == nil }
            state.withLock { $0.isCatchingUp = false }
        }
    }

    private func broadcast(_ notice: Notice, to isWanted: (Reader) -> Bool = { _ in true }) {
        let chunk = Self.chunk(notice)
        send { reader in
            guard isWanted(reader), let news = reader.news(in: notice) else { return nil }
            reader.last = news
            return news == notice ? chunk : Self.chunk(news)
        }
    }

    private func send(_ chunkFor: (inout Reader) -> ByteBuffer?) {
        state.withLock { state in
            for (number, var reader) in state.readers {
                guard let chunk = chunkFor(&reader) else { continue }
                state.readers[number] = reader
                if case .dropped = reader.chunks.yield(chunk) { reader.chunks.finish() }
            }
        }
    }

    private static func chunk(_ notice: Notice) -> ByteBuffer {
        ByteBuffer(bytes: Array("data: ".utf8) + notice.json + Array("\n\n".utf8))
    }
}

extension Notice {
    fileprivate var status: Status? {
        switch self {
        case .snapshot(let status): status
        case .event(let reply): reply.status
        case .gap: nil
        }
    }
}
