// SPDX-License-Identifier: Apache-2.0

import Election

/// The faults that may happen, for example `cut.1,loss.4-6`.
package struct Selection: Hashable, Sendable, CustomStringConvertible {
    private var chosen: [Set<Int>]

    package init(_ faults: some Sequence<InjectedFault>) {
        chosen = Array(repeating: [], count: Fault.allCases.count)
        for one in faults { chosen[one.fault.rawValue].insert(one.number) }
    }

    /// `none` and the empty text select no fault.
    package init?(_ text: String) {
        self.init([])
        guard text != "none" else { return }
        for word in text.split(separator: ",") {
            let parts = word.split(separator: ".", omittingEmptySubsequences: false)
            guard parts.count == 2,
                let fault = Fault.allCases.first(where: { "\($0)" == parts[0] })
            else { return nil }
            let ends = parts[1].split(separator: "-", omittingEmptySubsequences: false)
            guard ends.count <= 2, let first = ends.first.flatMap({ Int($0) }),
                let last = ends.last.flatMap({ Int($0) }), 1 <= first, first <= last,
                last - first < 1_000_000
            else { return nil }
            chosen[fault.rawValue].formUnion(first...last)
        }
    }

    func has(_ fault: Fault) -> Bool { !chosen[fault.rawValue].isEmpty }

    package func contains(_ one: InjectedFault) -> Bool {
        chosen[one.fault.rawValue].contains(one.number)
    }

    package var description: String {
        var words: [String] = []
        for fault in Fault.allCases {
            var numbers = chosen[fault.rawValue].sorted()[...]
            while let first = numbers.popFirst() {
                var last = first
                while numbers.first == last + 1 { last = numbers.removeFirst() }
                words.append(first == last ? "\(fault).\(first)" : "\(fault).\(first)-\(last)")
            }
        }
        return words.isEmpty ? "none" : words.joined(separator: ",")
    }
}

extension InjectedFault {
    package init?(line: String) {
        let words = line.split(separator: " ", omittingEmptySubsequences: true)
        guard words.count > 2, words[2].hasSuffix(":") else { return nil }
        let parts = words[2].dropLast().split(separator: ".")
        guard parts.count == 2, let number = Int(parts[1]),
            let fault = Fault.allCases.first(where: { "\($0)" == parts[0] })
        else { return nil }
        self.init(fault, number)
    }
}
