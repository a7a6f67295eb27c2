// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes

@testable import Daemon

extension Status {
    /// This status with the diagnosis that a daemon would publish at `now`.
    func diagnosed(at now: Instant, secondCopies: [String] = []) -> Status {
        let noLeader = NoLeader(
            noLeaderCause ?? .electing,
            text,
            caveat: "other hosts may still have a leader",
            remedy: "run 'electctl status' there"
        )
        let found = problems(
            noLeader: answer.role == .unsure ? noLeader.problem : nil,
            job: StatusFacts.Job(secondCopies: secondCopies),
            at: now
        )
        var status = self
        status.diagnosis = Diagnosis(found, in: self)
        return status
    }

    /// What a reader shows of that diagnosis at the same moment.
    func shownDiagnosis(at now: Instant) -> Diagnosis {
        Diagnosis(of: diagnosed(at: now), at: now)
    }
}
