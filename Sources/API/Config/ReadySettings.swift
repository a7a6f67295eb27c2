// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes

extension ReadySettings {
    /// Adds the health checks of one line of `[Ready]`. An empty value removes all checks of this
    /// kind.
    mutating func add(_ kind: Condition.Kind, _ text: String) throws(OperatorValueError) {
        if text.isEmpty { return conditions.removeAll { $0.kind == kind } }
        for value in kind == .command ? [text] : try words(of: text) {
            try Self.check(value, as: kind)
            let condition = Condition(kind: kind, value: value)
            if !conditions.contains(condition) { conditions.append(condition) }
        }
        if conditions.count > 32 {
            throw OperatorValueError("is one condition too many: a host can have at most 32")
        }
    }

    private static func check(_ value: String, as kind: Condition.Kind) throws(OperatorValueError) {
        let length = value.utf8.count
        let isPlain = value.allSatisfy { UnitName.allows($0) || $0.isLetter || $0.isNumber }
        switch kind {
        case .program: _ = try OperatorValue.name(value)
        case .unit where !isPlain || length > 255:
            throw OperatorValueError(
                "\(value.quoted) is not a unit: write one as in haproxy.service"
            )
        case .link where !isPlain || length > 15:
            throw OperatorValueError(
                "\(value.quoted) is not a network interface: write one as in eth1"
            )
        case .command where length > 1024:
            throw OperatorValueError("is longer than 1024 bytes: put the command into a script")
        case .unit, .link, .command: break
        }
    }
}

extension Configuration {
    /// A warning for each unit name that systemd would reject. It is no error, because a file that
    /// an earlier release has accepted must not keep electd from starting.
    package var invalidUnitNames: [String] {
        [("Fence", fence), ("Unit", ready.values(of: .unit))].flatMap { key, names in
            names.filter { !UnitName($0).completed.isValid }.map {
                "\(key)= has \($0.quoted), which no unit can be called: write the name as "
                    + "systemctl lists it, without a pattern or a specifier"
            }
        }
    }

    /// Returns a problem if the commands of `[Ready]` are to run as a user that does not exist.
    package func userProblem(exists: (String) -> Bool) -> ConfigurationProblem? {
        guard let user = ready.user, let place = places[.readyUser],
            !ready.values(of: .command).isEmpty, !exists(user)
        else { return nil }
        return ConfigurationProblem(
            place: place,
            message:
                "/etc/passwd has no user \(user.quoted): create it, or change User= in [Ready]"
        )
    }
}
