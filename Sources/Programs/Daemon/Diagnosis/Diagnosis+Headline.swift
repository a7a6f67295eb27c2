// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import JobTypes

extension Diagnosis {
    /// Sums up the problems of a status in a headline and a severity.
    init(_ problems: [Problem], in status: Status) {
        // An abandoned lock needs an operator, so no other problem may hide it.
        let lock = problems.first { $0.kind == .lockHolderGone }
        func withLock(_ problem: Problem) -> String {
            guard let lock, lock != problem else { return problem.message }
            return "\(problem.message); \(lock.message)"
        }
        if let main = problems.first(where: { $0.kind?.impact == .service }) {
            let isFault: Bool = main.isFault || main.kind == .jobAbsent
            self.init(isFault ? .fault : .warning, withLock(main), problems: problems)
            return
        }
        let risk = problems.first { $0.kind?.impact == .failover }.map(withLock)
        let clauses = [status.runningJob, risk].compactMap(\.self)
        let text = clauses.isEmpty ? "the cluster is healthy" : clauses.joined(separator: ", but ")
        self.init(risk == nil ? .ok : .warning, text, problems: problems)
    }
}

extension Status {
    /// Where the job runs. Many clusters are used only to ask who leads, so nothing is said if there
    /// is no job, unless a program has finished.
    fileprivate var runningJob: String? {
        guard let job, job.kind == .running || (job.kind == .none && job.hasRemark) else {
            return nil
        }
        let lacking = missingUnits.filter { $0.hosts.contains(answer.leader ?? "") }.map(\.unit)
        return job.text
            + (lacking.isEmpty ? "" : " (without \(lacking.listed), which only other hosts have)")
    }
}
