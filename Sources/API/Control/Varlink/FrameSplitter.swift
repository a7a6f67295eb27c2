// SPDX-License-Identifier: Apache-2.0

/// Splits a stream of bytes into messages, which end with a NUL byte.
public struct FrameSplitter {
    /// The longest request. The daemon replies `malformed` to a longer one.
    public static let requestLimit = 65_536
    /// The longest reply: a status of many members is larger than any request.
    public static let replyLimit = 4 << 20

    private var bytes: [UInt8] = []
    private var start = 0
    /// There is no NUL between `start` and this index.
    private var searched = 0
    private let limit: Int

    /// Makes a splitter for messages of at most `limit` bytes, without the NUL.
    public init(limit: Int = FrameSplitter.requestLimit) {
        self.limit = limit
    }

    /// Whether all bytes have been returned as messages.
    public var isEmpty: Bool { start == bytes.count }

    /// Whether so many bytes wait that `next` returns a message or fails, without further input.
    package var isFull: Bool { bytes.count - start > limit }

    /// The first byte that has not been returned; nil if there is none.
    public var first: UInt8? { isEmpty ? nil : bytes[start] }

    /// Whether the bytes that have not been returned end with `}` and a line break.
    package var endsWithLine: Bool {
        let rest = bytes[start...].reversed()
        return rest.first == UInt8(ascii: "\n")
            && rest.first { !" \t\r\n".utf8.contains($0) } == UInt8(ascii: "}")
    }

    public mutating func append(_ more: ArraySlice<UInt8>) {
        makeRoom()
        bytes.append(contentsOf: more)
    }

    /// Returns the next message without its NUL, or nil if it is not complete. After an error the
    /// stream cannot be used.
    public mutating func next() throws(ControlError) -> [UInt8]? {
        guard let end = bytes[searched...].firstIndex(of: 0) else {
            searched = bytes.count
            if isFull { throw tooLong }
            return nil
        }
        if end - start > limit { throw tooLong }
        let frame = Array(bytes[start..<end])
        start = end + 1
        searched = start
        return frame
    }

    private var tooLong: ControlError {
        .malformed("a message has more than \(limit) bytes before its NUL; send smaller ones")
    }

    private mutating func makeRoom() {
        if start == bytes.count {
            bytes.removeAll(keepingCapacity: true)
        } else if start > limit / 2 {
            bytes.removeFirst(start)
        } else {
            return
        }
        searched -= start
        start = 0
    }
}
