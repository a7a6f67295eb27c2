// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Election
internal import Linux
internal import Paxos

/// The readiness that was last published.
struct ReportedReadiness: Equatable {
    var reasons: [String] = []
    var unready: [NodeID] = []
}

extension Node {
    var leads: Bool { reporter.publisher.published.standing == .leader }

    func configure(_ ready: ReadySettings) {
        let isWorking = leads && reporter.publisher.block == nil
        control?.readiness.configure(ready, isWorking: isWorking, at: .now())
    }

    /// Passes a change of this host's readiness to the replica, and reports changes of all members.
    func followReadiness() {
        guard let control else { return }
        control.readiness.update(staysLeader: leads && !handsOver, at: .now())
        let block: Publisher.Block = control.isHeld ? .stopping : .stopped
        reporter.publisher.setBlock(control.readiness.isBlocked ? block : nil)
        let (old, reasons) = (reporter.readiness, control.readiness.reasons)
        if reasons.isEmpty != old.reasons.isEmpty {
            step(.asked(.ready(reasons.isEmpty)), at: .now())
        }
        let new = ReportedReadiness(reasons: reasons, unready: replica.unreadyMembers)
        guard new != old else { return }
        reporter.readiness = new
        if reasons != old.reasons {
            let why = reasons.joined(separator: "; ")
            report(
                why.isEmpty ? "this host is ready" : "this host is not ready: \(why)",
                isGood: why.isEmpty
            )
        }
        let others = new.unready.filter { $0 != me }
        if others != old.unready.filter({ $0 != me }) {
            let names = others.isEmpty ? "none" : others.map(\.name).joined(separator: ", ")
            report("other members that are not ready: \(names)", isGood: others.isEmpty)
        }
    }

    private func report(_ text: String, isGood: Bool) {
        say(isGood ? .notice : .warning, text)
        tell(kind: "readiness", cause: nil, text: text)
    }
}
