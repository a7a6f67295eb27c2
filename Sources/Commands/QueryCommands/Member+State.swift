// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes

// The column STATE in the member tables of `status` and `members`. Scripts parse it.

extension Member {
    /// What the cluster has agreed on, and what the member has reported.
    func agreedState(unready: [String]) -> [String] {
        let drain: [String] = drained ? ["drained"] : []
        let readiness: [String] = unready.contains(name) ? ["not ready"] : []
        return switch condition {
        case .answering, .silent: ["up"] + drain + readiness
        case .returning, .down: ["down"] + drain + readiness
        case .unknown: ["unknown"] + drain
        }
    }

    /// What this host observes beyond that, in one word.
    var briefObservation: [String] {
        switch condition {
        case .silent, .down: ["silent"]
        case .answering, .returning, .unknown: []
        }
    }

    /// What this host observes beyond that, with the length of a silence.
    func observation(at now: Instant, hasStopped: Bool) -> [String] {
        switch condition {
        case .answering, .unknown: []
        case .returning: ["answers again"]
        case _ where hasStopped:
            [silentSince.map { "stopped \(wholeUnits(now - Instant($0))) ago" } ?? "stopped"]
        case .silent(nil), .down(nil): [lastHeard == nil ? "never heard" : "silent"]
        // A host that is down but was just heard probably receives nothing.
        case .down(let since?) where now - since < .seconds(2):
            ["heard \(wholeUnits(now - since)) ago", "does not answer"]
        case .silent(let since?), .down(let since?): ["silent for \(wholeUnits(now - since))"]
        }
    }
}

private func wholeUnits(_ age: TimeSpan) -> String {
    age < .seconds(1)
        ? TimeSpan.milliseconds(max(.zero, age).wholeMilliseconds).timeSpan
        : TimeSpan.seconds(age.wholeSeconds).roundedText
}
