// SPDX-License-Identifier: Apache-2.0

/// Identifies the source of an event in the poller.
enum PollToken {
    static let timer: UInt64 = 1
    static let signals: UInt64 = 2
    static let worker: UInt64 = 3
    static let resolver: UInt64 = 4
    static let switchFiles: UInt64 = 5
    static let sockets: ClosedRange<UInt64> = 0x100...0xFFFE
    /// The listening control socket. All higher tokens belong to its connections.
    static let listener: UInt64 = 0xFFFF
    /// The token of the first connection. Later connections count up, and never reuse a token.
    static let firstConnection: UInt64 = 0x1_0000
    /// Any of the connections in `ControlServer.crowd`.
    static let crowd: UInt64 = .max

    static func socket(_ index: Int) -> UInt64 { sockets.lowerBound + UInt64(index) }
}
