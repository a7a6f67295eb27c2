// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ElectTypes
import JobRules
import JobTypes
import Linux

extension LeaseTimes {
    /// Computes from the lease page when the job must be stopped and killed. Returns nil if this
    /// host does not lead, or `killAt` has passed.
    init?(_ page: LeaseFields, stopGuard: TimeSpan?, now: Instant) {
        guard page.answer == .leader else { return nil }
        let end = page.jobEnd(JobEnd.Warning(stopGuard: stopGuard))
        self.init(end, epoch: page.epoch, at: now)
    }
}

/// Reads this host's lease from the lease page, and builds the environment variables of the units.
struct LeaseWatch: ~Copyable {
    private let runtime: String
    private let stopGuard: TimeSpan?
    private var page: LeasePageReader?
    private var status: Status?
    private var clusterID: [UInt8]?
    private var nextQueryAt = Instant.zero

    init(runtime: String, stopGuard: TimeSpan?) {
        self.runtime = runtime
        self.stopGuard = stopGuard
    }

    /// The deadlines of the current lease; nil if this host has none or cannot read the lease page.
    mutating func times() -> LeaseTimes? {
        if page == nil { page = try? LeasePageReader(path: RuntimeFile.lease.path(in: runtime)) }
        guard let fields = page?.leaseForRunningJob() else { return nil }
        return LeaseTimes(fields, stopGuard: stopGuard, now: .now())
    }

    /// Asks electd for the values that the lease page lacks. The cluster's name is fetched once,
    /// and the leader's address after each decree if this host has follower units.
    mutating func fetchNames(hasFollowerUnits: Bool) {
        guard let fields = page?.read(), nextQueryAt <= .now(),
            Instant.now() < Instant(fields.validUntil)
        else { return }
        let isOld = status?.answer.decree != fields.decree || status?.answer.leader != fields.leader
        guard
            clusterID != fields.clusterID
                || (hasFollowerUnits && fields.answer == .follower && isOld),
            var electd = try? Electd(socket: RuntimeFile.socket.path(in: runtime))
        else { return }
        electd.timeout = Duration(UnitWatch.shortestTimeout)
        if let new = try? electd.status() {
            status = new
            clusterID = fields.clusterID
        }
        nextQueryAt = .now() + .milliseconds(50)
    }

    /// The variables for the units of this host; empty while it does not know who leads.
    mutating func environments(_ times: LeaseTimes?) -> [Side: String] {
        guard let status, let fields = page?.read(), fields.clusterID == clusterID else {
            return [:]
        }
        if let times {
            let variables = UnitVariables(cluster: status.cluster, leader: fields.selfName)
            return [.leader: variables.text(epoch: times.epoch)]
        }
        guard fields.answer == .follower, .now() < Instant(fields.validUntil),
            status.answer.leader == fields.leader
        else { return [:] }
        let variables = UnitVariables(cluster: status.cluster, leader: fields.leader)
        return [.follower: variables.text(address: status.answer.leaderAddress ?? "")]
    }
}
