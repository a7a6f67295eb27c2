// SPDX-License-Identifier: Apache-2.0

/// The faults that may happen in a run. `--only` takes it as text, for example `cut.1,loss.4-6`.
package struct FaultSelection: Hashable, Sendable, CustomStringConvertible {
    /// The text for a selection without any fault.
    private static let emptyText = "none"
    /// Keeps a mistyped range from using up all memory.
    private static let rangeLengthMax = 1_000_000

    /// The selected numbers for each kind, indexed by `Fault.rawValue`.
    private var numbers = Array(repeating: Set<Int>(), count: Fault.allCases.count)

    package init(_ faults: some Sequence<InjectedFault>) {
        for injected in faults { numbers[injected.fault.rawValue].insert(injected.number) }
    }

    /// Returns nil if the text is malformed. Both `none` and the empty text select no fault.
    package init?(_ text: String) {
        guard text != Self.emptyText else { return }
        for item in text.split(separator: ",") {
            guard let dot = item.firstIndex(of: "."), let fault = Fault(name: item[..<dot]),
                let range = Self.range(item[dot...].dropFirst())
            else { return nil }
            numbers[fault.rawValue].formUnion(range)
        }
    }

    /// Reads `4` or `4-6`.
    private static func range(_ text: Substring) -> ClosedRange<Int>? {
        let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = ends.first.flatMap({ Int($0) }),
            let last = ends.last.flatMap({ Int($0) }),
            1 <= first, first <= last, last - first < rangeLengthMax
        else { return nil }
        return first...last
    }

    /// Whether at least one fault of this kind is selected.
    func containsAny(_ fault: Fault) -> Bool { !numbers[fault.rawValue].isEmpty }

    package func contains(_ injected: InjectedFault) -> Bool {
        numbers[injected.fault.rawValue].contains(injected.number)
    }

    /// The shortest text for this selection, with consecutive numbers joined into ranges.
    package var description: String {
        var items: [String] = []
        for fault in Fault.allCases {
            var remaining = numbers[fault.rawValue].sorted()[...]
            while let first = remaining.popFirst() {
                var last = first
                while remaining.first == last + 1 { last = remaining.removeFirst() }
                items.append(first == last ? "\(fault).\(first)" : "\(fault).\(first)-\(last)")
            }
        }
        return items.isEmpty ? Self.emptyText : items.joined(separator: ",")
    }
}
