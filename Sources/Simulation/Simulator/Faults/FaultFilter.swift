// SPDX-License-Identifier: Apache-2.0

import Election

struct FaultFilter {
    private let only: Selection?
    private var counts = Array(repeating: 0, count: Fault.allCases.count)
    private(set) var struck: [InjectedFault] = []

    init(only: Selection?) { self.only = only }

    mutating func next(_ fault: Fault) -> InjectedFault {
        counts[fault.rawValue] += 1
        return InjectedFault(fault, counts[fault.rawValue])
    }

    mutating func lets(_ injected: InjectedFault) -> Bool {
        if let only, !only.contains(injected) { return false }
        struck.append(injected)
        return true
    }
}

extension World {
    /// `what` describes the fault in the trace.
    mutating func strikes(
        _ fault: Fault,
        on host: Int = -1,
        _ what: @autoclosure () -> String
    ) -> Bool {
        let injected = faultFilter.next(fault)
        return strikes(injected, on: host, what())
    }

    mutating func strikes(
        _ injected: InjectedFault,
        on host: Int = -1,
        _ what: @autoclosure () -> String
    ) -> Bool {
        guard faultFilter.lets(injected) else { return false }
        trace.record(
            now,
            host,
            .injected(injected.fault),
            UInt64(injected.number),
            "\(injected): \(what())"
        )
        return true
    }
}
