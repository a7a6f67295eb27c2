// SPDX-License-Identifier: Apache-2.0

/// A set of the cases of an enum, with one bit for each case. Unlike `Set`, it contains no reference, so it
/// can be a part of a `RunSummary`.
struct CaseSet<Case: CaseIterable & Hashable>: BitwiseCopyable {
    private var bits: UInt64 = 0

    init(_ cases: Set<Case>) {
        precondition(Case.allCases.count <= UInt64.bitWidth, "\(Case.self) has too many cases")
        for (position, candidate) in Case.allCases.enumerated() where cases.contains(candidate) {
            bits |= 1 << position
        }
    }

    var cases: [Case] {
        Case.allCases.enumerated().compactMap { position, candidate in
            bits & (1 << position) != 0 ? candidate : nil
        }
    }
}
