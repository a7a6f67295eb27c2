// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Paxos

/// Decides how a hand-over proceeds while leader units may still be running. A hand-over ignores a
/// program after `HoldLimit=`, because anyone who can open the socket may hold the leadership. It
/// never ignores units, because only root can list them.
///
/// In this table, "late" means that `HoldLimit=` has passed, and "unattended" that electd-switch
/// cannot stop the units. The columns are the reasons for the hand-over.
///
///                            transfer, or a better host          the daemon is stopping
///     still running, late    abort                               killed; then let the lease expire
///     demotion has failed    abort                               release; if unattended, let it expire
///     unattended, and …
///       guard says ended     step down                           let the lease expire
///       guard says killable  step down when late                 let the lease expire when late
///       no recent verdict    abort when late                     let the lease expire when late
///       elections paused     abort                               as without a pause
///
/// In the left column, a pause or a verdict of the guard takes precedence over a failed demotion.
/// Only electd-switch can restart the units after an abort. If it is missing, a stopped job stays
/// down until it returns, or until a verdict of the guard lets this host step down.
struct UnitWait {
    enum Decision: Equatable {
        /// No unit runs any longer, so the voters may be released.
        case release
        case wait
        /// Give up the hand-over, and remain the leader.
        case abort
        /// Give up the leadership without releasing the voters, so that they elect the next leader
        /// only after the lease has expired.
        case stepDown
        /// The daemon may stop, but without releasing the voters. The guard kills the units before
        /// the lease ends.
        case letLeaseExpire
    }

    let units: JobFiles.Units
    let isDaemonStopping: Bool
    /// Whether electd-switch has not reported for `JobTimeout.switchReport`, or cannot reach systemd.
    let isUnattended: Bool
    /// Whether elections are paused. If the leader stepped down then, no successor could be
    /// elected.
    let isPaused: Bool
    /// Whether `HoldLimit=` has passed. If the units are killed at that limit, this becomes true
    /// `JobTimeout.killedUnits` later.
    let isLate: Bool
    /// Whether the hand-over is also still waiting for programs that hold the leadership.
    let awaitsPrograms: Bool

    var decision: Decision {
        let undemoted = state.undemoted
        let verdict = state.verdict
        if isDaemonStopping {
            // Waiting cannot repair a failed demotion, and the daemon's shutdown cannot be aborted.
            if !undemoted.isEmpty { return isUnattended ? .letLeaseExpire : .release }
            return verdict == .ended || isLate ? .letLeaseExpire : .wait
        }
        if isUnattended {
            if isPaused { return .abort }
            if verdict != nil, isLate { return .stepDown }
            if verdict == .ended { return awaitsPrograms ? .wait : .stepDown }
        }
        return isLate || !undemoted.isEmpty ? .abort : .wait
    }

    private var state: (listed: [UnitName], undemoted: [UnitName], verdict: GuardVerdict?) {
        switch units {
        case .none: broken("a hand-over waits for units, but none is listed")
        case .running(let listed): (listed, [], nil)
        case .stopping(let listed, let undemoted, let verdict): (listed, undemoted, verdict)
        }
    }

    /// Why the hand-over is aborted, and what the operator can do.
    func explainAbort(on host: String, holdLimit: TimeSpan, report: UnitReport) -> String {
        // The text must fit into a network message, even if a damaged file has an endless name.
        let message = reasonForAbort(on: host, holdLimit: holdLimit, report: report)
        return message.shortened(toBytes: 2000)
    }

    private func reasonForAbort(on host: String, holdLimit: TimeSpan, report: UnitReport) -> String
    {
        if isUnattended, isPaused {
            return
                "electd-switch cannot end the units on \(host), so the next leader must be elected: "
                + "run \(command: "electctl resume") first"
        }
        if let stuck = report.all(.stuck).first {
            return "\(stuck.unit) cannot end on \(host): \(stuck.detail); \(JobState.stuckAdvice)"
        }
        let culprits = state.undemoted.isEmpty ? state.listed : state.undemoted
        let first = culprits.first ?? Side.leader.target
        let names = culprits.count > 1 ? "\(first) and \(culprits.count - 1) more" : first.text
        return state.undemoted.isEmpty
            ? "\(names) did not stop on \(host) in \(holdLimit.exactText), so \(host) continues to lead: "
                + "run \(command: "systemctl status \(first)") there, or raise HoldLimit="
            : "the stop command of \(names) failed on \(host), so \(host) continues to lead: run "
                + "\(command: "journalctl -u \(first)") there, or set Fence="
    }

    static func explainStepDown(on host: String) -> String {
        "electd-switch cannot end the units on \(host), so its guard does, and the next "
            + "leader is elected when the lease has run out; repeat any command then"
    }
}
