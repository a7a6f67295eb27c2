// SPDX-License-Identifier: Apache-2.0

/// Numbers the faults of a run, and lets only the selected ones happen. That is how `--only` and the
/// `Shrinker` repeat a run with fewer faults.
struct FaultFilter {
    /// Nil selects all faults.
    private let selection: FaultSelection?
    private var counts = Array(repeating: 0, count: Fault.allCases.count)
    /// The faults that have happened, in their order.
    private(set) var admitted: [InjectedFault] = []

    init(selection: FaultSelection?) { self.selection = selection }

    /// Gives the next fault of this kind its number.
    mutating func next(_ fault: Fault) -> InjectedFault {
        counts[fault.rawValue] += 1
        return InjectedFault(fault, counts[fault.rawValue])
    }

    /// Returns whether the fault may happen, and records it if so.
    mutating func admit(_ injected: InjectedFault) -> Bool {
        if let selection, !selection.contains(injected) { return false }
        admitted.append(injected)
        return true
    }
}

extension World {
    /// Whether the world is still in its first phase, in which random faults strike.
    var injectsFaults: Bool { timeline.phase == .faults }

    /// Asks whether a randomly chosen fault may happen, and logs it if so. The caller then
    /// carries it out.
    mutating func tryInject(_ fault: Fault, on host: Int?, _ text: @autoclosure () -> String)
        -> Bool
    {
        let injected = faultFilter.next(fault)
        return tryInject(injected, on: host, text())
    }

    /// The same for a fault that already has its number, because the caller needed its PRNG.
    mutating func tryInject(
        _ injected: InjectedFault,
        on host: Int?,
        _ text: @autoclosure () -> String
    ) -> Bool {
        guard faultFilter.admit(injected) else { return false }
        log(injected, on: host, text())
        return true
    }
}
