// SPDX-License-Identifier: Apache-2.0

import JobTypes

/// Lets only one of the callers with the same program name work, such as the workers of a web server.
///
/// The first caller whose hold is granted owns the name until it has closed all its connections. So the
/// name outlasts a single hold, and no sibling starts before it is known whether the owner has crashed.
struct NamedCallers {
    private var callers: [UInt64: NamedCaller] = [:]
    private var connectionCounts: [NamedCaller: Int] = [:]
    /// The connections of callers whose work was already running when they connected.
    private var working: Set<UInt64> = []
    private var owners: [String: NamedCaller] = [:]
    /// The names whose working callers have come back since they were cut off.
    private var returned: Set<String> = []

    /// The first statement on a connection decides to which caller it belongs.
    mutating func introduce(_ caller: NamedCaller, isWorking: Bool, on connection: UInt64) {
        if isWorking { working.insert(connection) }
        guard callers[connection] == nil else { return }
        callers[connection] = caller
        connectionCounts[caller, default: 0] += 1
    }

    mutating func close(_ connection: UInt64) {
        working.remove(connection)
        guard let caller = callers.removeValue(forKey: connection) else { return }
        let left: Int = connectionCounts[caller, default: 1] - 1
        connectionCounts[caller] = left > 0 ? left : nil
        if left == 0, owners[caller.program] == caller { owners[caller.program] = nil }
    }

    func program(on connection: UInt64) -> String? { callers[connection]?.program }

    func isOwner(_ connection: UInt64) -> Bool {
        callers[connection].map { owners[$0.program] == $0 } ?? false
    }

    /// Whether another caller owns the name of this connection.
    func hasSibling(_ connection: UInt64) -> Bool {
        callers[connection].flatMap { owners[$0.program] } != nil && !isOwner(connection)
    }

    /// Whether an owner that was cut off may be another caller, which is not back yet.
    func awaitsFormerOwner(_ connection: UInt64) -> Bool {
        guard let caller = callers[connection] else { return false }
        return !working.contains(connection) && !returned.contains(caller.program)
    }

    /// Keeps the name for this caller, whose work may outlast its connections.
    mutating func expectReturn(of connection: UInt64) {
        if let program = program(on: connection) { returned.remove(program) }
    }

    /// Records that the hold on this connection is granted.
    mutating func grant(_ connection: UInt64, isAfterRestart: Bool) {
        guard let caller = callers[connection] else { return }
        owners[caller.program] = caller
        if isAfterRestart { returned.insert(caller.program) }
    }
}
