// SPDX-License-Identifier: Apache-2.0

@testable import Control
import ElectTypes
import Election
import FakeElectd
import Foundation
import JobTypes
import Testing

@Suite("the documents about the status, the lease page and the replies")
struct StatusTests {
    private let manual: Page

    init() throws {
        manual = try Page("man/electd-status.5.adoc")
    }

    /// The keys of a value's JSON. A key can be left out if its property is nil or empty, so a new
    /// property fails here until the sample has a value for it.
    private func keys(_ value: some JSONWritable) throws -> [String] {
        for property in Mirror(reflecting: value).children {
            let mirror = Mirror(reflecting: property.value)
            if mirror.displayStyle == .optional || mirror.displayStyle == .collection {
                #expect(!mirror.children.isEmpty, "give \(property.label ?? "") a value")
            }
        }
        return Array(try object(value).keys)
    }

    private func object(_ value: some JSONWritable) throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data(value.json)) as? [String: Any])
    }

    private var member: Control.Member {
        var member = Samples.status().members[1]
        member.waitsFor = .voter
        member.silentSince = 1
        return member
    }

    private var job: JobStatus {
        var job = JobStatus(nil, in: Samples.status())
        job.host = "db2"
        job.unit = "app.service"
        job.reason = "exit-code"
        job.cause = .missingPrograms(["app"])
        job.cannotMove = true
        job.sharedUnit = "a.service"
        job.next = "it moves"
        job.movesAt = 1
        return job
    }

    private let outage = Outage(of: "job", milliseconds: 1, ended: "", endedBoottime: 1, text: "")

    private var status: Status {
        var status = Samples.status()
        status.answer.leaderLabels = Labels([Labels.Pair(key: "key", value: "value")])
        status.epochSince = status.since
        status.missedElection = true
        status.membersUntil = 1
        status.refreshBy = 1
        status.settings = ClusterSettings()
        status.withoutNewKey = ["db3"]
        status.inOtherCluster = ["db3"]
        status.prerequisite = "a check"
        status.runtimeError = "/run/electd: No space left on device"
        status.stateError = "/var/lib/electd/record is gone"
        status.unwritable = ["db3"]
        status.unready = ["db3"]
        status.unreadyReasons = ["a check"]
        status.unreadyCauses = [UnreadyCause(.other("a check"))]
        status.readyAt = 1
        status.readyCommand = "systemctl restart electd.service"
        status.job = job
        status.withoutJob = ["db3"]
        status.withoutProgram = ["db3"]
        status.awaitedPrograms = ["app"]
        status.unattachedUnits = ["a.service"]
        status.ignoredNames = ["job"]
        status.missingUnits = [MissingUnit(unit: "app.service", hosts: ["db3"])]
        status.runs = [ScheduledRun(name: "backup.service", id: 1)]
        status.interruptedRuns = ["backup.service on db1"]
        status.isSuspect = true
        status.distrusted = ["db3"]
        status.delayedMove = DelayedMove(to: "db3", .suspect)
        status.lastOutage = outage
        status.locks = [LockClaim(key: "electd.lock.a.1", value: "", on: "db3")].compactMap(\.self)
        status.withoutState = ["db2"]
        status.withOtherKey = ["db3"]
        status.cutOff = ["db3"]
        status.stopped = ["db3"]
        status.applicants = ["db4"]
        status.nameConflicts = [NameConflict(name: "db1", address: nil, replacesAfter: 300_000)]
        status.diagnosis = Diagnosis(status.brokenPath(toVoter: "db3"))
        return status
    }

    /// The keys that have an entry in the list above a type of the interface.
    private func explainedKeys(ofType name: String) throws -> Set<String> {
        let lines = try Page("Sources/API/Control/io.electd.varlink").lines
        let declaration = lines.firstIndex { $0.hasPrefix("type \(name) (") }
        let end = try #require(declaration, "no type '\(name)'")
        let comment = lines[..<end].reversed().prefix { $0.hasPrefix("#") }
        let mark = "# - `"
        let entries = comment.filter { $0.hasPrefix(mark) }
        return Set(entries.map { String($0.dropFirst(mark.count).prefix { $0 != "`" }) })
    }

    @Test("each key of status.json is explained either in the manual or in the interface")
    func json() throws {
        let usual = try manual.keys(of: "status")
        let rare = try explainedKeys(ofType: "Status")
        #expect(usual.isDisjoint(with: rare))
        expectSame(page: usual.union(rare), code: try keys(status))
        let quorum = try #require(try object(status)["quorum"] as? [String: Any])
        expectSame(page: try manual.keys(of: "quorum"), code: quorum.keys)
        expectSame(page: try manual.keys(of: "members"), code: try keys(member))
        expectSame(page: try manual.keys(of: "job"), code: try keys(job))
        expectSame(page: try explainedKeys(ofType: "Outage"), code: try keys(outage))
    }

    @Test("the decoder reads each key of status.json")
    func decoding() throws {
        var status = status
        status.members[1] = member
        let decoded = try JSONDecoder().decode(Status.self, from: Data(status.json))
        expectSame(page: Set(try object(decoded).keys), code: try keys(status))
        // Compare the JSON, because it divides the problems into two lists, which loses their order.
        #expect(decoded.json == status.json)
    }

    /// Expects that the JSON of each sample has exactly the fields that the interface declares in
    /// the parentheses after the given text.
    private func expectDeclared(_ samples: KeyValuePairs<String, any JSONWritable>) throws {
        let lines = try Page("Sources/API/Control/io.electd.varlink").lines
        let interface = lines.map { $0.prefix { $0 != "#" } }.joined()
        for (head, sample) in samples {
            let start = try #require(interface.firstRange(of: "\(head) (")).upperBound
            let fields = interface[start...].prefix { $0 != ")" }.split(separator: ",")
            let names = fields.map { String($0.drop { $0 == " " }.prefix { $0 != ":" }) }
            expectSame(page: Set(names), code: try keys(sample), "\(head)")
        }
    }

    @Test("each key of status.json is in its Varlink type")
    func varlink() throws {
        try expectDeclared([
            "type Status": status, "type Member": member, "type Job": job, "type Outage": outage,
        ])
    }

    @Test("each variable of status.env has its row")
    func environment() throws {
        let lines = String(decoding: status.environment, as: UTF8.self).split(separator: "\n")
        let names = lines.map {
            String($0.prefix { $0 != "=" }).replacing("LABEL_KEY", with: "LABEL_*")
        }
        expectSame(page: try manual.keys(of: "env"), code: names)
    }

    @Test("each state of the job and each cause has its row")
    func values() throws {
        let states = JobState.Kind.allCases.map(\.rawValue)
        expectSame(page: try manual.keys(of: "states"), code: states)
        expectSame(
            page: try manual.keys(of: "unsure"),
            code: NoLeaderCause.allCases.map(\.rawValue)
        )
        expectSame(page: try manual.keys(of: "causes"), code: Cause.allCases.map(\.description))
    }

    @Test("each key of `members --json` is in the interface")
    func members() throws {
        var reply = Samples.members
        reply.pauseLeft = 1
        reply.membersUntil = 1
        reply.unready = ["db3"]
        var detail = reply.members[1]
        detail.member = member
        try expectDeclared(["method ListMembers() ->": reply, "type MemberDetail": detail])
    }

    @Test("each key of `history --json` and `timing --json` is in the interface")
    func historyAndTiming() throws {
        var entry = Samples.history[0]
        entry.reason = "priority"
        entry.wasLearnedLate = true
        let job = JobTiming(silence: 1, timeToStop: 1, delay: 1)
        var timing = Samples.timing
        timing.job = job
        try expectDeclared([
            "type HistoryEntry": entry, "method GetTiming() ->": timing, "type JobTiming": job,
            "type Measured": timing.measured[0], "type Bound": timing.bounds[0],
        ])
    }

    @Test("each field of the lease page is at the offset of its row")
    func leasePage() throws {
        let offsets = [
            "magic": LeasePageLayout.magicOffset,
            "sequence": LeasePageLayout.sequenceOffset,
            "answer": LeasePageLayout.answerOffset,
            "boot id": LeasePageLayout.bootIDOffset,
            "epoch": LeasePageLayout.epochOffset,
            "decree": LeasePageLayout.decreeOffset,
            "valid until": LeasePageLayout.validUntilOffset,
            "written at": LeasePageLayout.writtenAtOffset,
            "leader": LeasePageLayout.leaderOffset,
            "self name": LeasePageLayout.selfNameOffset,
            "cluster id": LeasePageLayout.clusterIDOffset,
            "time namespace": LeasePageLayout.timeNamespaceOffset,
            "clock shift": LeasePageLayout.clockShiftOffset,
            "shift namespace": LeasePageLayout.shiftNamespaceOffset,
            "restarted at": LeasePageLayout.restartedAtOffset,
            "promised until": LeasePageLayout.promisedUntilOffset,
            "lost page end": LeasePageLayout.lostPageEndOffset,
            "address end": LeasePageLayout.addressEndOffset,
            "address digest": LeasePageLayout.addressDigestOffset,
            "holder count": LeasePageLayout.holderCountOffset,
            "status revision": LeasePageLayout.statusRevisionOffset,
        ]
        let rows = try Page("Packaging/dev/lease.h").lines.compactMap {
            $0.prefixMatch(of: #/ \* +(?<offset>\d+) +\d+  (?<field>.+?)  /#)
        }
        expectSame(
            page: Set(rows.map { "\($0.field) at \($0.offset)" }),
            code: offsets.map { "\($0.key) at \($0.value)" }
        )
    }
}
