// SPDX-License-Identifier: Apache-2.0

internal import CLinux
public import SystemPackage

/// Signals that are read in the loop (signalfd(2)).
///
/// Create it before any other thread: the signals are blocked only in this thread and those that it
/// starts later. In another thread they would still kill the process.
public struct SignalSource: ~Copyable {
    private let owned: OwnedDescriptor

    /// The signals stay blocked when this value ends.
    public init(_ signals: [Int32]) throws(SystemError) {
        let opened = unsafe clinux_signals_open(signals, Int32(signals.count))
        owned = OwnedDescriptor(
            try checked(opened, "signalfd", signals.map(String.init).joined(separator: " "))
        )
    }

    public var descriptor: FileDescriptor { owned.descriptor }

    public func next() throws(SystemError) -> Int32? { try nextWithSender()?.signal }

    /// `isFromKernel` is true for the signal of a key of the terminal, such as Ctrl-C.
    public func nextWithSender() throws(SystemError) -> (signal: Int32, isFromKernel: Bool)? {
        var isFromKernel: Int32 = 0
        let signal = unsafe clinux_signals_next(owned.number, &isFromKernel)
        if signal == -Errno.wouldBlock.rawValue { return nil }
        return (try checked(signal, "read", "signals"), isFromKernel != 0)
    }
}
