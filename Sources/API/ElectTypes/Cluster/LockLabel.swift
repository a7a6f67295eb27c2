// SPDX-License-Identifier: Apache-2.0

/// The labels in which members keep their claims to the locks of `electctl lock`; see `LockClaim`.
package enum LockLabel {
    package static let prefix = "electd.lock."
    /// What a label's key of 63 bytes leaves for the name.
    package static let nameLimit = 38

    /// The lock that the label with this key claims; nil if it is not a claim.
    package static func name(in key: String) -> String? {
        guard key.hasPrefix(prefix) else { return nil }
        let parts: [Substring] = key.dropFirst(prefix.count).split(separator: ".")
        let name = parts.dropLast().joined(separator: ".")
        return isName(name) ? name : nil
    }

    package static func isName(_ name: String) -> Bool {
        let parts = name.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        return name.utf8.count <= nameLimit && !name.hasPrefix("-")
            && !parts.contains { $0.isEmpty }
            && name.utf8.allSatisfy { HostName.isPart($0) || $0 == UInt8(ascii: "_") }
    }

    /// The electctl that has made the claim with this value; nil if the host itself holds the lock.
    package static func pid(in value: String) -> Int32? {
        field("pid", of: value).flatMap { Int32($0) }
    }

    package static func field(_ name: String, of value: String) -> String? {
        let word = value.split(separator: " ").first { $0.hasPrefix("\(name)=") }
        return word.map { String($0.dropFirst(name.count + 1)) }
    }
}
