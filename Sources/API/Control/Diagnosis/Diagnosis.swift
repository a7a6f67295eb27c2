// SPDX-License-Identifier: Apache-2.0

//      Status ──▶ Diagnosis ──▶ electctl status, job, doctor, and the commands that wait
//                           ──▶ the journal, systemctl status
//                           ──▶ status.json ──▶ the dashboard

package import ElectTypes

/// What one host concludes about its cluster. Every view renders this value instead of interpreting
/// the status itself, so that they cannot contradict each other.
package struct Diagnosis: Hashable, Sendable, Decodable, JSONWritable {
    package enum Severity: String, Sendable, Decodable {
        case ok, warning, fault
    }

    package let severity: Severity
    /// The line that an operator reads first.
    package private(set) var text: String
    /// The most urgent one comes first.
    package private(set) var problems: [Problem]

    /// The problem that `text` states in full; nil if the cluster is in service.
    package var mainProblem: Problem? { problems.first { $0.kind.impact == .service } }

    /// Makes a diagnosis from the daemon's reason for having no leader. That reason cannot be
    /// derived from the other fields, so the status stores it, and later diagnoses of that status
    /// use it as their main problem.
    package init(_ noLeader: Problem) {
        severity = noLeader.isFault ? .fault : .warning
        text = noLeader.text
        problems = [noLeader]
    }

    /// - Parameter showsTimes: False for a diagnosis that is stored, in which "5s ago" would go stale.
    package init(of status: Status, at now: Instant, showsTimes: Bool = true) {
        problems = status.problems(at: now, showsTimes: showsTimes)
        if let main = problems.first(where: { $0.kind.impact == .service }) {
            severity = main.isFault || main.kind == .jobAbsent ? .fault : .warning
            text = main.text
            return
        }
        let risks = problems.filter { $0.kind.impact == .failover }.map(\.message)
        severity = risks.isEmpty ? .ok : .warning
        text =
            status.serviceSummary + (risks.isEmpty ? "" : ", but " + risks.joined(separator: "; "))
    }

    /// Rewrites the commands in the advice, so that they address this instance.
    package mutating func qualify(for instance: Instance) {
        text = instance.qualify(text)
        for index in problems.indices {
            problems[index].message = instance.qualify(problems[index].message)
            problems[index].remedy = instance.qualify(problems[index].remedy)
            problems[index].lastResort = problems[index].lastResort.map(instance.qualify)
        }
    }

    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("severity", severity.rawValue)
            writer.field("text", text)
            writer.field("problems", problems)
        }
    }
}

extension Status {
    /// Describes a cluster that is in service.
    fileprivate var serviceSummary: String {
        let leader = answer.leader ?? ""
        let lacking = missingUnits.filter { $0.hosts.contains(leader) }.map(\.unit)
        let difference =
            lacking.isEmpty ? "" : " (without \(lacking.listed), which only other hosts have)"
        if let job, job.kind == .running { return job.text + difference }
        // Many clusters are used only to ask who leads, so having no job is not a problem.
        let areAllReachable = quorum.voters > 1 && quorum.reachable == quorum.voters
        let voters = areAllReachable ? ", and all \(quorum.voters) voters are reachable" : ""
        return "the leader is \(leader)\(difference)\(voters)"
            + (job == nil ? "" : " (electd runs no job)")
    }
}

extension [String] {
    /// The names as a list in a message.
    package var listed: String { joined(separator: ", ") }

    /// The names as the subject of a verb: `db1 is`, or `db1, db2 are`.
    package func subject(_ singular: String, _ plural: String) -> String {
        "\(listed) \(count == 1 ? singular : plural)"
    }
}
