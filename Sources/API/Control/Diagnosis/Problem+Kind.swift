// SPDX-License-Identifier: Apache-2.0

extension Problem {
    /// The problems that the daemon can find. Each has a row in the table below.
    package enum Kind: Sendable, CaseIterable {
        case notAdmitted, noQuorum, noLeader, split
        case voterDown, stateUnwritable, runtimeUnwritable, countsAsDown, paused, notReady, suspect
        case noFailover, nameConflict, lockHolderGone, applicant, observerCutOff

        // These concern only a cluster with a job.
        case jobCannotMove, jobFailed, jobStopped, jobAbsent, jobUnknown, jobStarting, jobStopping
        case jobOff, secondCopy, jobNotInstalled, unitNameIgnored, moveDelayed, unitMissing
        case runInterrupted

        private var row: (code: String, impact: Impact, group: Group, logging: Logging) {
            switch self {
            case .notAdmitted: ("cluster-not-admitted", .service, .leader, .perMessage)
            case .noQuorum: ("no-quorum", .service, .ways, .perMessage)
            case .noLeader: ("no-leader", .service, .leader, .once)
            case .split: ("cluster-split", .service, .leader, .perMessage)
            case .secondCopy: ("job-unit-on-follower", .service, .job, .perMessage)
            case .jobCannotMove: ("job-cannot-move", .service, .job, .perJobState)
            case .jobFailed: ("job-failed", .service, .job, .perJobState)
            case .jobStopped: ("job-stopped", .service, .job, .perJobState)
            case .jobAbsent: ("job-absent", .service, .job, .perJobState)
            case .jobUnknown: ("job-unknown", .service, .job, .perJobState)
            case .jobStarting: ("job-starting", .service, .job, .never)
            case .jobStopping: ("job-stopping", .service, .job, .never)
            case .jobOff: ("job-off", .service, .job, .perJobState)
            case .voterDown: ("voter-down", .failover, .leader, .never)
            case .stateUnwritable: ("state-unwritable", .failover, .files, .once)
            case .runtimeUnwritable: ("runtime-unwritable", .failover, .ready, .never)
            case .countsAsDown: ("counts-as-down", .failover, .ways, .never)
            case .paused: ("cluster-paused", .failover, .leader, .never)
            case .notReady: ("members-not-ready", .failover, .ready, .never)
            case .suspect: ("missed-renewals", .failover, .ready, .perMessage)
            case .noFailover: ("cluster-no-failover", .failover, .leader, .never)
            case .nameConflict: ("name-conflict", .failover, .leader, .never)
            case .lockHolderGone: ("lock-holder-gone", .failover, .locks, .perMessage)
            case .jobNotInstalled: ("job-not-installed", .failover, .job, .never)
            case .unitNameIgnored: ("unit-name-ignored", .failover, .units, .perMessage)
            case .applicant: ("cluster-applicant", .information, .leader, .perMessage)
            case .observerCutOff: ("observer-cut-off", .information, .ways, .never)
            case .moveDelayed: ("move-delayed", .information, .job, .never)
            case .unitMissing: ("job-unit-missing", .information, .job, .perMessage)
            case .runInterrupted: ("job-run-interrupted", .information, .job, .perMessage)
            }
        }

        /// The identifier that scripts match, which must never change.
        package var code: String { row.code }
        package var impact: Impact { row.impact }
        package var group: Group { row.group }
        package var logging: Logging { row.logging }

        static let byCode = Dictionary(uniqueKeysWithValues: allCases.map { ($0.code, $0) })
    }

    package enum Impact: Sendable {
        /// This host cannot confirm that the cluster has one leader, which runs the job as it should.
        case service
        /// The cluster works, but may not survive the next failure, or some work is blocked.
        case failover
        /// The situation is worth mentioning, but the operator may have intended it.
        case information
    }

    /// The topic under which `electctl doctor` lists a problem. The raw values appear in its JSON.
    package enum Group: String, Sendable {
        case leader, ways, ready, files, locks, job, units
    }

    /// How often the journal reports a problem while it lasts.
    package enum Logging: Sendable {
        /// The problem is routine, or has an event of its own.
        case never
        /// Once for each host that it concerns, because the message changes with its circumstances.
        case once
        /// Once for each different message.
        case perMessage
        /// Once for each leader, unit and next step of the job. The reason does not count, because it
        /// alternates during a crash loop.
        case perJobState
    }
}
