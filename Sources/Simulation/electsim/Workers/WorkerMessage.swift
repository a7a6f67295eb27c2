// SPDX-License-Identifier: Apache-2.0

import Glibc
import Simulator

/// What a `Worker` tells its parent.
///
/// Both ends of the pipe are the same executable, so a value without references can travel as the bytes
/// that it has in memory. A message is a `Header` in that form, followed by its text in UTF-8.
enum WorkerMessage {
    /// Text that the parent is to print.
    case output(String)
    case summary(RunSummary)
    case traceLine(TraceLine)
    /// The last message, which a worker that traps does not send.
    case finished

    private struct Header: BitwiseCopyable {
        enum Kind: BitwiseCopyable {
            case output
            case summary(RunSummary)
            case traceLine(TraceLine.Topic)
            case finished
        }

        let kind: Kind
        let textLength: Int
    }

    /// Writes the message to standard output without buffering, because a trap may follow.
    func sendToParent() {
        let (kind, text): (Header.Kind, String) =
            switch self {
            case .output(let text): (.output, text)
            case .summary(let summary): (.summary(summary), "")
            case .traceLine(let line): (.traceLine(line.topic), line.description)
            case .finished: (.finished, "")
            }
        let header = Header(kind: kind, textLength: text.utf8.count)
        var bytes = unsafe withUnsafeBytes(of: header) { unsafe Array($0) }
        bytes += text.utf8
        while !bytes.isEmpty {
            let count = unsafe write(STDOUT_FILENO, bytes, bytes.count)
            guard count >= 0 || errno == EINTR else { exit(EXIT_FAILURE) }
            bytes.removeFirst(max(count, 0))
        }
    }

    /// Removes one message from the front of the bytes. Returns nil if it is not complete yet.
    init?(takingFrom bytes: inout ArraySlice<UInt8>) {
        let headerLength = MemoryLayout<Header>.size
        guard bytes.count >= headerLength else { return nil }
        let header = unsafe bytes.withUnsafeBytes { unsafe $0.loadUnaligned(as: Header.self) }
        let body = bytes.dropFirst(headerLength)
        guard body.count >= header.textLength else { return nil }
        let text = String(decoding: body.prefix(header.textLength), as: UTF8.self)
        bytes = body.dropFirst(header.textLength)
        switch header.kind {
        case .output: self = .output(text)
        case .summary(let summary): self = .summary(summary)
        case .traceLine(let topic): self = .traceLine(TraceLine(topic: topic, description: text))
        case .finished: self = .finished
        }
    }
}
