// SPDX-License-Identifier: Apache-2.0

/// A first member of a cluster, as on the command line: `db1=10.0.0.1:7377`.
public struct InitialMember: Hashable, Sendable {
    public var name: String
    public var addresses: [Endpoint]

    /// Reads `name=address`, or `name=address,address` for several networks.
    public init(_ text: String) throws(OperatorValueError) {
        guard let equals = text.firstIndex(of: "=") else {
            throw OperatorValueError(
                "'\(text)' is not a member: write name=address, as in db1=10.0.0.1:7377"
            )
        }
        name = try OperatorValue.name(String(text[..<equals]))
        addresses = try OperatorValue.reachable(String(text[text.index(after: equals)...]))
        if addresses.isEmpty {
            throw OperatorValueError(
                "'\(text)' has no address: write one as in \(name)=10.0.0.1:7377"
            )
        }
    }

    /// The reason why these cannot be the first members of one cluster; nil if they can.
    public static func objection(to members: [InitialMember]) -> String? {
        for (index, member) in members.enumerated() {
            for other in members[..<index] {
                if other.name == member.name { return "\(member.name) is named twice" }
                let shared = member.addresses.first { address in
                    other.addresses.contains { $0.isSame(as: address) }
                }
                if let shared {
                    return
                        "\(other.name) and \(member.name) both have the address \(shared): each "
                        + "member needs its own"
                }
            }
        }
        return nil
    }
}
