// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

extension Status {
    /// Why a wait for this leader has not ended.
    package func reasonToWait(for wanted: WaitLeader.Wanted, at now: Instant) -> String {
        if wanted == .thisHost, let reason = reasonNotToLead(selfName) { return reason }
        if case .host(let name) = wanted, let reason = reasonNotToLead(name) { return reason }
        let diagnosis = Diagnosis(of: self, at: now)
        guard let leader = answer.leader else { return diagnosis.line }
        // Do not count the reachable voters: one that has just failed still seems reachable.
        let problem = diagnosis.problems.first.map { "; \($0.message)" } ?? ""
        return "\(leader) leads under epoch \(answer.epoch)\(problem)"
    }

    private func reasonNotToLead(_ name: String) -> String? {
        guard let member = members.first(where: { $0.name == name }) else {
            if members.isEmpty || name == selfName { return nil }
            return "there is no member \(name); the members are \(members.map(\.name).listed)"
        }
        func until(_ state: String, _ command: ShellCommand) -> String {
            "\(name) \(state), so it cannot lead unless you run \(command: command)"
        }
        if member.role == .witness {
            return until("is a witness", "electctl set \(name) role=voter")
        }
        if member.role == .observer { return "\(name) is an observer, and only a voter can lead" }
        if member.drained { return until("is drained", "electctl undrain \(name)") }
        return member.priority == 0
            ? until("has priority 0", "electctl set \(name) priority=100") : nil
    }
}
