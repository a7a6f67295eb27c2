// SPDX-License-Identifier: Apache-2.0

/// A call of any method that electd serves.
package enum AnyCall {
    case request(Call)
    case setReady(SetReady, oneway: Bool)
    case keepHold(oneway: Bool)
    case holdAddress(HoldAddress, oneway: Bool)
}
