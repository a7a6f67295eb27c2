// SPDX-License-Identifier: Apache-2.0

/// One fault in a run, for example `cut.3`. It keeps its number and its PRNG even if others are
/// left out, so a run can be repeated with two of its forty faults.
package struct InjectedFault: Hashable, Sendable, BitwiseCopyable, CustomStringConvertible {
    package let fault: Fault
    /// The number among the faults of this kind, from 1.
    package let number: Int

    package init(_ fault: Fault, _ number: Int) {
        self.fault = fault
        self.number = number
    }

    package var description: String { "\(fault).\(number)" }
}
