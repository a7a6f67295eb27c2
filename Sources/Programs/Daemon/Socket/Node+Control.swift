// SPDX-License-Identifier: Apache-2.0

import Systemd
import Config
import Control
import Election
import Linux
import Paxos
import Session

extension Node: ControlHost {
    var name: String { me.name }
    var sequence: UInt64 { reporter.sequence }

    func leader(at now: Instant) -> LeaderReply { reporter.leader(replica.answer(at: now)).reply }

    func leaderBytes(at now: Instant) -> [UInt8] { reporter.leader(replica.answer(at: now)).bytes }

    func status(at now: Instant) -> Status {
        var view = replica.view(at: now)
        // An observer, or a voter that has restarted, knows of a clean stop only from its history.
        for (index, member) in view.members.enumerated() where !member.isReachable {
            if reporter.history.showsStop(of: member) { view.members[index].hasStopped = true }
        }
        var facts = reporter.status.facts(replica.answer(at: now), view, at: now)
        let epoch = facts.answer.reply.epoch
        facts.sequence = reporter.sequence
        facts.obstacle = obstacle(at: now)
        facts.listenMismatch = mistakes.listenMismatch
        facts.expectsSuccessor = now < reporter.leaderKnownUntil && !job.isStopping
        facts.epochStart = reporter.history.start(of: epoch, by: WallClock.seconds, at: now)
        facts.leaderChange = reporter.history.leaderChange
        facts.withoutNewKey = withoutNewKey(at: now)
        facts.withOtherKey = network.membersWithOtherKey(at: now)
        for host in view.namesakes {
            facts.namesakeAddresses[host.id] = network.sessions.endpoints(of: host.id.key).last
        }
        facts.runtimeError = publisher.writeFailure
        facts.stateError = writer.fault(at: now)
        facts.unwritable = replica.inspect { $0.unwritableMembers }
        facts.isSuspect = replica.inspect { $0.isSuspect(at: now) }
        for (claim, state) in lockCleanup.claims { facts.lockRecords[claim.key] = state }
        facts.job = job.statusFacts(at: now)
        return Status(facts, at: now)
    }

    func historyBytes(limit: Int) -> [UInt8] {
        if let work = reporter.history.correct(by: WallClock.seconds) {
            writer.submit(.history, work)
        }
        return HistoryReply.reply(of: reporter.history.lines.suffix(limit))
    }

    func members(at now: Instant) -> MembersReply {
        let view = replica.view(at: now)
        let status = status(at: now)
        let state = view.decree?.state
        let details = (state?.members ?? []).compactMap { member -> MemberDetail? in
            guard let shown = status.members.first(where: { $0.name == member.id.name }) else {
                return nil
            }
            let trip = view.members.first { $0.id == member.id && $0.isRoundTripCurrent }?.roundTrip
            return MemberDetail(
                member: shown,
                roundTrip: trip.map(UInt64.init),
                identity: member.id.key.fingerprint
            )
        }
        let announced = (state?.announced ?? []).map { host in
            AnnouncedHost(name: host.name, role: host.role.onSocket)
        }
        var reply = MembersReply(
            decree: view.decree?.slot ?? 0,
            members: details,
            announced: announced,
            pauseLeft: view.pauseLeft.map { UInt64(clamping: $0.millisecondsUp) }
        )
        reply.membersUntil = status.membersUntil
        reply.unready = status.unready
        return reply
    }

    func timing(at now: Instant) -> TimingReply {
        let report = timingReport(at: now)
        let margin = report.margin(stopGuard: job.stopGuard, leads: leads)
        var reply = report.reply
        reply.job = JobTiming(
            silence: UInt64(margin.silence),
            timeToStop: UInt64(margin.timeToStop),
            delay: reporter.renewals.worst(at: now).map(UInt64.init)
        )
        return reply
    }

    func timingReport(at now: Instant) -> TimingReport {
        TimingReport(
            replica.view(at: now),
            syncs: writer.syncs,
            lateness: reporter.lateness,
            longestGrant: reporter.longestGrant
        )
    }

    func warn(_ text: String) { log(.warning, text) }

    func ask(_ request: LocalRequest) {
        if case .command(let ask, _) = request { reporter.commands.add(ask) }
        step(.asked(request), at: .now())
    }
}
